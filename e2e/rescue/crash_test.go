//go:build integration

package rescue

import (
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// wrapped puts a wrapper around the runtime that ends each apply with this exit code.
func wrapped(t *testing.T, f *harness.Fixture, code string) {
	f.Stub(t, `[ "$1" = apply ] || exec "$REAL" "$@"
"$REAL" "$@" &
wait $!
exit `+code+"\n")
}

// TestCrashedRuntime has a runtime end without saving its state: with a fatal error, or behind a
// wrapper that hides the signal. The result must name what it had created, and ask for a person,
// because the next run would create it again.
func TestCrashedRuntime(t *testing.T) {
	kill := func(t *testing.T, l *harness.Live) {
		for _, p := range harness.ChildrenOf(l.Child(t, "apply").PID) {
			p.Kill(t)
		}
	}
	quit := func(t *testing.T, l *harness.Live) {
		if err := syscall.Kill(l.Child(t, "apply").PID, syscall.SIGQUIT); err != nil {
			t.Fatal(err)
		}
	}
	for name, row := range map[string]struct {
		wrapper string // its exit code, empty without a wrapper
		hit     func(*testing.T, *harness.Live)
		reason  result.Reason
	}{
		"fatal error":        {"", quit, result.ReasonCrashed},
		"killed, code 137":   {"137", kill, result.ReasonKilled},
		"killed, code 1":     {"1", kill, result.ReasonCrashed},
		"killed, seems done": {"0", kill, result.ReasonCrashed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.NewStatesrv)
				f.SlowSecond(t, "5m")
				if row.wrapper != "" {
					wrapped(t, f, row.wrapper)
				}
				l := f.Start(t, "apply")
				l.Says(t, harness.CreatingSecond)
				row.hit(t, l)
				o := l.Finish(t)
				if e := o.Result.Error; o.Code != result.ExitPerson || e == nil || e.Kind != result.KindStep || e.Reason != row.reason {
					t.Errorf("exit %d, error = %+v; want exit %d, %s\n%s", o.Code, e, result.ExitPerson, row.reason, o)
				}
				if s := o.Result.State; s == nil || s.Saved != result.SavedLost {
					t.Errorf("state = %+v, want it lost\n%s", s, o)
				}
				harness.WantInFlight(t, o, harness.BothInstances...)
				if last, want := o.LastLine(), "create probe_file.first (ID "+f.Files+"/first)"; !strings.Contains(last, want) {
					t.Errorf("the last line is %q, want it to name %s", last, want)
				}
				if id := f.Backend.Holder(t); id != "" {
					t.Errorf("lock %s is still held", id)
				}
			})
		})
	}
}
