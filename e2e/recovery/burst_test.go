//go:build matrix

package recovery

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// During a burst, the runner reads the runtime's lines late and writes the journal later still.
func TestKillDuringABurst(t *testing.T) {
	f := onCluster(t)
	f.Write(t, "many.tf", fmt.Sprintf(`
resource "probe_file" "many" {
  count   = 600
  path    = "%s/${count.index}"
  content = ""
}`, f.Files))
	made := func() []string { paths, _ := filepath.Glob(filepath.Join(f.Files, "[0-9]*")); return paths }
	l := f.Start(t, "apply")
	l.Await(t, "half of the files exist", func() bool { return len(made()) >= 300 })
	l.KillPod(t)
	exist := made()
	// The provider cannot search, so the destroy asks about the creates that may have begun.
	o := f.Must(t, result.ExitPerson, "destroy", "--force-unlock", f.Backend.Holder(t), "--rescue-dir", t.TempDir())
	harness.RecoverAsTold(t, o.Stderr, append(files{Fixture: f}.access(), "--dismiss-unknown")...)
	f.Must(t, 0, "destroy")
	if o.Result.Document != "" {
		o.Read(t, o.Result.Document)
	}
	left := made()
	if len(left) >= len(exist) {
		t.Errorf("the destroy has found none of %d files", len(exist))
	}
	for _, path := range left {
		if fate := fateOf(o, "probe_file.many["+filepath.Base(path)+"]"); fate != result.FateUnknown {
			t.Fatalf("%s is left, with the fate %q", path, fate)
		}
	}
}
