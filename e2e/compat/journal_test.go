//go:build integration

package compat

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestJournals recovers from runs of abae404 that were killed after a create.
func TestJournals(t *testing.T) {
	recovers := func(s *shell, flags, lock string) {
		s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(s.t, "terraform"), "PROBE_LEDGER="+s.path("ledger"))
		s.run(0, s.killedRun("apply")+flags+" --force-unlock "+lockID.FindStringSubmatch(lock)[1])
		if made, err := os.ReadFile(s.path("ledger")); !errors.Is(err, fs.ErrNotExist) {
			s.t.Errorf("the provider did this: %s (%v), want an import only", made, err)
		}
	}
	t.Run("in a Secret", func(t *testing.T) {
		s, server := unpack(t, "killed.tar.gz"), kubetest.Start(t)
		s.namespace(server, "killed")
		stored := s.create(server, "killed")
		s.wantAnswers()
		recovers(s, s.inSecrets(server), stored.Leases[0].Annotations["app.terraform.io/lock-info"])
	})
	t.Run("in a file", func(t *testing.T) {
		s := unpack(t, "killed.tar.gz")
		recovers(s, " --local", s.run(0, "statesrv status -o json --data .captf/state killed"))
	})
}
