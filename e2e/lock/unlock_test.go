//go:build integration

package lock

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestForceUnlock hands down a lock that is gone, still held, or taken by somebody else since.
func TestForceUnlock(t *testing.T) {
	harness.OnEachBackend(t, testForceUnlock)
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Run("statesrv", func(t *testing.T) { testForceUnlock(t, harness.New(t, runtime, harness.NewStatesrv)) })
	})
}

func testForceUnlock(t *testing.T, f *harness.Fixture) {
	f.Must(t, 0, "apply")
	calls := f.Record(t)

	t.Run("already unlocked", func(t *testing.T) {
		o := f.Must(t, 0, "plan", "--force-unlock", harness.StaleID, "--lock-timeout", "0", "--plan-key-file", f.PlanKey(t))
		want := result.OutcomeAlreadyUnlocked
		if f.OnServer() {
			want = result.OutcomeReleased // the server grants a free lock as it grants one to its holder
		}
		harness.WantUnlock(t, o, want)
	})
	t.Run("released", func(t *testing.T) {
		calls.Calls(t)
		f.Backend.Hold(t, harness.StaleID, "runner@gone")
		o := f.Must(t, 0, "refresh", "--force-unlock", harness.StaleID, "--lock-timeout", "0")
		harness.WantUnlock(t, o, result.OutcomeReleased)
		harness.WantFree(t, f, o)
		if got, want := harness.Steps(calls.Calls(t)), f.UnlockSteps("init", "force-unlock", "state", "apply"); got != want {
			t.Errorf("commands %q, want %q: nothing may come between init and force-unlock", got, want)
		}
	})
	t.Run("held by another", func(t *testing.T) {
		calls.Calls(t)
		f.Backend.Hold(t, harness.OtherID, harness.Other)
		o := f.Must(t, result.ExitRetry, "apply", "--force-unlock", harness.StaleID, "--lock-timeout", "0")
		harness.WantUnlock(t, o, result.OutcomeHeldByOther)
		harness.WantLocked(t, o, f, harness.OtherID)
		if id := f.Backend.Holder(t); id != harness.OtherID {
			t.Errorf("the lock of another holder, %s, is now %q", harness.OtherID, id)
		}
		if got := harness.Steps(calls.Calls(t)); got != "init" && got != "init apply" {
			t.Errorf("commands %q: the lock can be seen to be another's, so nothing needs to try", got)
		}
	})
	t.Run("held by another for a while", func(t *testing.T) {
		o := mustWait(t, f, harness.OtherID, "destroy", "--force-unlock", harness.StaleID, "--lock-timeout", "60")
		harness.WantUnlock(t, o, result.OutcomeHeldByOther)
		if l := o.Result.Lock; l.WaitedSeconds == 0 || l.ID != harness.OtherID {
			t.Errorf("lock = %+v, want a wait for %s", l, harness.OtherID)
		}
		if id := f.Backend.Holder(t); id != "" {
			t.Errorf("lock %s is still held", id)
		}
	})
}
