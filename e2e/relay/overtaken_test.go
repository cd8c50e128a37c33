//go:build matrix

package relay

import (
	"bytes"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// Somebody unlocks a living run and saves once. The run tries to save several times, so its serial is the higher one.
func TestOvertakenStateIsNeverPushed(t *testing.T) {
	t.Parallel()
	for _, saved := range tools.Thin([]result.Saved{result.SavedRescued, result.SavedLost}) {
		for name, isCutOff := range map[string]bool{"seen by a save": false, "seen by the rescue": true} {
			t.Run(string(saved)+","+name, func(t *testing.T) {
				harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) { testOvertaken(t, runtime, saved, isCutOff) })
			})
		}
	}
}

func testOvertaken(t *testing.T, runtime tools.Runtime, saved result.Saved, isCutOff bool) {
	s := newSite(t, runtime)
	s.Write(t, "main.tf", harness.RootModule)
	s.Variables(t, nil)
	reached, open := s.Hold(t, "before-create-first")
	l := s.Start(t, "apply")
	reached(l)
	s.kube.Release(t, s.kube.Holder(t))
	if out, err := s.bare(t, runtime, "apply", "-auto-approve", "-target", "terraform_data.a"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	others := s.kube.State(t)
	s.faults.Harms(harness.When(func(r *http.Request) bool {
		isAboutState := strings.Contains(r.URL.Path, "/secrets/tfstate-")
		isCutOff = isCutOff && !reads("leases")(r) // the unlock follows the last save
		return (isCutOff && isAboutState) || (saved == result.SavedLost && r.Method == http.MethodPost)
	}, harness.Denied))
	open()
	o := l.Finish(t)
	harness.WantSaved(t, o, saved)
	if o.Code != result.ExitPerson || !bytes.Equal(s.kube.State(t), others) || !strings.Contains(o.LastLine(), "captf state diff") || strings.Contains(o.LastLine(), "restore it") {
		t.Fatalf("want exit 4, the other run's state, and the advice to compare\n%s", o)
	}
	if serial := harness.ParseState(t, others).Serial; *o.Result.State.Serial <= serial {
		t.Errorf("the stored serial is %d: this test shows nothing\n%s", serial, o)
	}

	s.faults.Harms(nil)
	s.Write(t, "other.tf", `resource "terraform_data" "a" { input = 1 }`)
	harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{Add: 1, Change: 1}) // it imports the first file, and sets its secret
	aside, err := os.ReadFile(o.Result.State.Where)
	if saved == result.SavedRescued {
		aside, err = s.kube.StateIn(t, path.Base(o.Result.State.Where)), nil
	}
	if err != nil || !slices.Contains(harness.ParseState(t, aside).Addresses(), "probe_file.first") {
		t.Errorf("the state that was set aside: %s, %v", aside, err)
	}
}
