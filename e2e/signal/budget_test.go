//go:build integration

package signal

import (
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// wantInsideBudget fails the test if more than this has passed since the first signal. A busy machine could break that,
// so scripts/test.sh runs this package alone, and no other package sets a run such a limit.
func wantInsideBudget(t *testing.T, l *harness.Live, budget time.Duration) {
	t.Helper()
	if took := time.Since(l.Signalled); took > budget {
		t.Errorf("the run ended %s after the signal, its budget is %s\n%s", took.Round(time.Millisecond), budget, l.Outcome(t))
	}
}

const lockTimeout = 5 * time.Second

func wantTimedOut(t *testing.T, f *harness.Fixture, o harness.Outcome) {
	t.Helper()
	harness.WantLocked(t, o, f, harness.OtherID)
	if waited := time.Duration(o.Result.Lock.WaitedSeconds); waited < lockTimeout-time.Second || waited > lockTimeout+harness.PollingStep {
		t.Errorf("waited %s, the timeout is %s\n%s", waited, lockTimeout, o)
	}
}

// TestLockTimeoutEndsTheWait has somebody else keep the lock.
func TestLockTimeoutEndsTheWait(t *testing.T) {
	t.Parallel()
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		t.Parallel()
		f.Must(t, 0, "apply")
		f.Backend.Hold(t, harness.OtherID, harness.Other)
		o := f.Must(t, result.ExitRetry, "drift", "--lock-timeout", lockTimeout.String())
		wantTimedOut(t, f, o)
	})
}

// TestLockTimeoutIgnored has a backend that does not wait for the lock: the runner must wait
// instead.
func TestLockTimeoutIgnored(t *testing.T) {
	t.Parallel()
	f := harness.Played(t, "apply) "+harness.Refused()+" ;;")
	o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", lockTimeout.String())
	wantTimedOut(t, f, o)
	if last := o.Result.Steps[len(o.Result.Steps)-1]; last.Name != "apply" || last.Attempts < 2 {
		t.Errorf("last step = %+v, want several attempts of apply", last)
	}
}
