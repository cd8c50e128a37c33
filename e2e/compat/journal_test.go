//go:build integration

package compat

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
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
		s, server := unpack(t, "killed.tar.gz"), kubetest.Shared(t)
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

// TestCreateInFlight reads the journal of a run of b827d82 that was killed during a create.
func TestCreateInFlight(t *testing.T) {
	s, server := unpack(t, "inflight.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "terraform"), "PROBE_LEDGER="+s.path("ledger"))
	s.namespace(server, "killed")
	lock := s.create(server, "killed").Leases[0].Annotations["app.terraform.io/lock-info"]

	// The listing also has advice for a person, whose wording may change.
	type entries []struct{ Address, Status, ID string }
	listing := decode[[]answer](t, read(t, s.path("answers.json")))[0]
	if diff := cmp.Diff(decode[entries](t, []byte(listing.Stdout)), decode[entries](t, []byte(s.run(0, listing.Command)))); diff != "" {
		t.Errorf("%s (-released +today):\n%s", listing.Command, diff)
	}

	s.run(result.ExitPerson, s.killedRun("apply")+s.inSecrets(server)+" --on-unknown stop --force-unlock "+lockID.FindStringSubmatch(lock)[1])
	r, err := result.Decode(read(t, s.path("result")))
	check(t, err)
	if r.Recovery == nil || r.Recovery.Imported != 1 || r.Recovery.Unknown != 1 {
		t.Errorf("recovery = %+v, want one import and one create whose object is unknown", r.Recovery)
	}
	if made, err := os.ReadFile(s.path("ledger")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the provider did this: %s (%v), want an import only", made, err)
	}
}
