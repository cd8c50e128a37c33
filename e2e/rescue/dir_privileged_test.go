//go:build privileged

package rescue

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestRescuePrintedState has no room on the disk for errored.tfstate, so the runtime prints the
// whole state, including every secret. The runner must catch and save it, and no line of it may be
// in the log.
func TestRescuePrintedState(t *testing.T) {
	for name, saved := range map[string]result.Saved{"pushed": result.SavedPushed, "to the directory": result.SavedRescueDir} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f, h := harness.Faulty(t, runtime)
				d, rescue, filled := harness.SmallDisk(t, filepath.Join(f.Dir, "disk")), t.TempDir(), false
				h.Harms(func(r *http.Request) harness.Fate {
					if !harness.WritesState(r) || filled && saved == result.SavedPushed {
						return harness.Passes
					}
					if !filled {
						d.Fill(t)
					}
					filled = true
					return harness.Denied
				})
				code := result.ExitRetry
				if saved == result.SavedRescueDir {
					code = result.ExitPerson
				}
				o := f.Must(t, code, "apply", "--workdir", filepath.Join(d.Dir, "work"), "--rescue-dir", rescue)
				harness.WantSaved(t, o, saved)
				if saved == result.SavedPushed {
					harness.WantRescued(t, o, f.Backend.State(t))
				} else {
					harness.WantRescued(t, o, harness.OnlyFile(t, rescue))
				}
			})
		})
	}
}

// TestRescueFirstState has the very first apply on a full disk, with a server that fails every
// request. The printed state was never saved and has no lineage: it must get one, and be pushed
// once the server works again.
func TestRescueFirstState(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		d := harness.SmallDisk(t, filepath.Join(f.Dir, "disk"))
		f.SlowSecond(t, "2s")
		l := f.Start(t, "apply", "--workdir", filepath.Join(d.Dir, "work"))
		l.Says(t, harness.CreatingSecond)
		d.Fill(t)
		h.Harms(harness.When(harness.Everything, harness.Fails))
		l.Says(t, "rescuing it")
		h.Harms(nil)
		o := l.Finish(t)
		harness.WantSaved(t, o, result.SavedPushed)
		f.WantState(t, harness.Both...)
		harness.WantInFlight(t, o)
		if o.Result.State.Lineage == "" {
			t.Errorf("state = %+v, want a lineage", o.Result.State)
		}
	})
}
