//go:build integration

package lock

import (
	"context"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// TestLockWait has somebody else hold the lock for a while, or for longer than the run waits.
func TestLockWait(t *testing.T) {
	t.Parallel()
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		t.Parallel()
		f.Must(t, 0, "apply")
		f.Backend.Hold(t, harness.OtherID, harness.Other)
		before := f.Backend.State(t)
		calls := f.Record(t)

		t.Run("does not wait", func(t *testing.T) {
			o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "0")
			harness.WantLocked(t, o, f, harness.OtherID)
			if got := harness.Find(t, calls.Calls(t), "apply").Value("-lock-timeout"); got != "0s" {
				t.Errorf("-lock-timeout of apply is %s, want 0s", got)
			}
			if last := o.Result.Steps[len(o.Result.Steps)-1]; last.Attempts > 1 {
				t.Errorf("last step = %+v, want one attempt", last)
			}
		})
		t.Run("is stopped", func(t *testing.T) {
			l := f.Start(t, "destroy", "--lock-timeout", "5m")
			awaitWaiting(t, l)
			l.Signal(t, syscall.SIGTERM)
			o := l.Finish(t)
			if e := o.Result.Error; o.Code != result.ExitRetry || e == nil || e.Kind != result.KindInterrupted || e.Step != "destroy" {
				t.Errorf("exit %d, error = %+v, want an interrupted wait\n%s", o.Code, e, o)
			}
		})
		if string(f.Backend.State(t)) != string(before) || f.Backend.Holder(t) != harness.OtherID {
			t.Error("the state or the lock of the other run was changed")
		}
		t.Run("gets the lock when it is free", func(t *testing.T) {
			o := mustWait(t, f, harness.OtherID, "refresh", "--lock-timeout", "5m", "--deadline", "10m")
			harness.WantFree(t, f, o)
			wantWaited(t, o, time.Second)
		})
	})
}

// mustWait runs an operation that must succeed, and releases the lock once the run has waited for
// it for two seconds, because -lock-timeout has only whole seconds.
func mustWait(t *testing.T, f *harness.Fixture, id, op string, flags ...string) harness.Outcome {
	t.Helper()
	l := f.Start(t, op, flags...)
	awaitWaiting(t, l)
	time.Sleep(2 * time.Second)
	f.Backend.Release(t, id)
	o := l.Finish(t)
	if o.Code != 0 {
		t.Fatalf("%s: exit %d, want 0\n%s", op, o.Code, o)
	}
	return o
}

func awaitWaiting(t *testing.T, l *harness.Live) {
	t.Helper()
	l.Await(t, "it waits for the lock", func() bool {
		return strings.Contains(l.Stderr.String(), "waiting for the lock") || strings.Contains(l.Stdout.String(), "Acquiring state lock")
	})
}

// wantWaited checks the sum of the waits. It sets no upper limit, which a busy machine could break.
func wantWaited(t *testing.T, o harness.Outcome, least time.Duration) {
	t.Helper()
	if got := time.Duration(o.Result.Lock.WaitedSeconds); got < least || got > o.Took {
		t.Errorf("waited %s in a run of %s, want at least %s\n%s", got, o.Took, least, o)
	}
}

// TestSignalsToTheEnd keeps sending SIGTERM until the runner is gone: none of the signals may end
// it with a meaningless exit code.
func TestSignalsToTheEnd(t *testing.T) {
	f := harness.New(t, tools.Runtimes(t)[0], harness.Backends["local"])
	f.Must(t, 0, "apply")
	f.Backend.Hold(t, harness.OtherID, harness.Other)
	for range 5 {
		ctx, cancel := context.WithTimeout(t.Context(), f.Timeout)
		run := f.Command(ctx, "refresh", "--lock-timeout", "5m")
		volley := exec.CommandContext(ctx, "sh", append([]string{"-c", `"$@" & pid=$!
until [ -s result.json ]; do sleep 0.1; done
while kill -TERM $pid 2>&1; do :; done
wait $pid`, "sh"}, run.Args...)...)
		volley.Dir, volley.Env, volley.WaitDelay = run.Dir, run.Env, run.WaitDelay
		if o := f.Finish(t, ctx, volley); o.Code != result.ExitRetry {
			t.Errorf("exit %d, want %d", o.Code, result.ExitRetry)
		}
		cancel()
	}
}

// TestInitWaits has a lock without a state, which is released in time. Neither runtime waits for it
// in init, whatever its -lock-timeout says, so the runner must.
func TestInitWaits(t *testing.T) {
	t.Parallel()
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		t.Parallel()
		calls := f.Record(t)
		k.Hold(t, harness.OtherID, harness.Other)
		o := mustWait(t, f, harness.OtherID, "apply", "--lock-timeout", "60")
		harness.WantFree(t, f, o)
		wantWaited(t, o, time.Second)
		if got := harness.Find(t, calls.Calls(t), "init").Value("-lock-timeout"); got != "60s" {
			t.Errorf("-lock-timeout of init is %s, want 60s", got)
		}
		if s := o.Result.Steps[0]; s.Name != "init" || s.Attempts < 2 {
			t.Errorf("first step = %+v, want several attempts of init", s)
		}
	})
}

// TestLockWithoutInfo has a Lease with a holder but without lock info. A runtime then gives up at
// once, so the runner must wait instead, with and without access to the Lease.
func TestLockWithoutInfo(t *testing.T) {
	t.Parallel()
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		t.Parallel()
		f.Must(t, 0, "apply")
		k.Hold(t, harness.OtherID, harness.Other)
		editLease(t, k, func(lease *coordinationv1.Lease) { delete(lease.Annotations, lock.InfoAnnotation) })
		o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "3")
		wantLockedBy(t, o, harness.OtherID)
		settingsInRoot(t, f, k)
		o = f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "3")
		wantLockedBy(t, o, "")
		if s := o.Result.Steps[len(o.Result.Steps)-1]; s.Attempts < 2 {
			t.Errorf("last step = %+v, want several attempts", s)
		}
	})
}

// wantLockedBy checks a run that waited for 3 s, and could find out no more than an ID.
func wantLockedBy(t *testing.T, o harness.Outcome, id string) {
	t.Helper()
	if e := o.Result.Error; e.Reason != result.ReasonLocked {
		t.Errorf("error = %+v, want locked\n%s", e, o)
	}
	if l := o.Result.Lock; l.ID != id || l.Who != "" {
		t.Errorf("lock = %+v, want the ID %q and nothing else\n%s", l, id, o)
	}
	wantWaited(t, o, 2*time.Second)
}

// TestLockInfoIsPrintable has a holder whose name contains escape sequences. They must not get into
// the log, where they would colour the terminal of whoever reads it.
func TestLockInfoIsPrintable(t *testing.T) {
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		f.Must(t, 0, "apply")
		f.Backend.Hold(t, harness.OtherID, "runner@\x1b[31mred\x1b[0m")
		o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "0")
		if o.Result.Error.Reason != result.ReasonLocked || o.Result.Lock.ID != harness.OtherID {
			t.Errorf("want locked\n%s", o)
		}
		if strings.ContainsRune(o.Stdout+o.Stderr+o.Raw+o.Result.Lock.Who+o.Result.Error.Tail, '\x1b') {
			t.Errorf("an escape character is printed: %q", o.String())
		}
	})
}
