//go:build matrix

package recovery

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestImportByHandSettlesTheJournal(t *testing.T) {
	s := newSite(t, tools.Default(t, "terraform").Runtime, configMaps("named", 1, "name", "a", ""))
	s.killAt(t, "kubernetes_config_map_v1.named", "--checkpoint=false")
	for id := range s.world(t) {
		o := s.Must(t, 0, "exec", append(s.nextJob(t, "--backed-up"), "--", "import", "kubernetes_config_map_v1.named[0]", id)...)
		wantRecovery(t, o, result.Recovery{})
	}
	o := s.Must(t, 0, "apply")
	wantRecovery(t, o, result.Recovery{})
	harness.WantChanges(t, o, result.Changes{})
	s.wantConverged(t, 1)
}
