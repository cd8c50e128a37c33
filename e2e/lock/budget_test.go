//go:build integration

package lock

import (
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// TestLockBudgetIsOne has the first of two steps wait for the lock: the second one must only get
// the rest of the --lock-timeout.
func TestLockBudgetIsOne(t *testing.T) {
	t.Parallel()
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		t.Parallel()
		f.Must(t, 0, "plan", "--plan-key-file", f.PlanKey(t)) // creates the state
		calls := f.Record(t)
		f.Backend.Hold(t, harness.OtherID, harness.Other)
		o := mustWait(t, f, harness.OtherID, "apply", "--guard-deletes", "--lock-timeout", "60")
		made := calls.Calls(t)
		if got, want := harness.Steps(made), "init plan show apply"; got != want {
			t.Fatalf("commands %q, want %q", got, want)
		}
		before, after := lockTimeout(t, harness.Find(t, made, "init")), lockTimeout(t, harness.Find(t, made, "apply"))
		left := time.Minute - time.Duration(o.Result.Lock.WaitedSeconds)
		applying := time.Duration(o.Result.Steps[len(o.Result.Steps)-1].Seconds) // on a busy machine it waits too, which counts
		gotTheRest := after <= min(left+applying, 59*time.Second) && after >= left-2*time.Second
		if before != time.Minute || !gotTheRest {
			t.Errorf("-lock-timeout was %s for init and %s for apply, when %s were left", before, after, left)
		}
	})
}

// lockTimeout returns the -lock-timeout of a call.
func lockTimeout(t *testing.T, c harness.Call) time.Duration {
	t.Helper()
	d, err := time.ParseDuration(c.Value("-lock-timeout"))
	if err != nil {
		t.Fatalf("%s: %v", c.Step(), err)
	}
	return d
}

// acquiring prints the JSON with which a runtime says that it is waiting for the lock. A runtime says so after
// 0.4 s, which the runner counts as waiting too.
const acquiring = `sleep 0.4; echo '{"@level":"info","@message":"Acquiring state lock. This may take a few moments...","type":"state_lock_acquire"}'`

// TestLockBudgetIsNotPassed has each of two steps wait as long as it may: together they must not
// exceed the --lock-timeout.
func TestLockBudgetIsNotPassed(t *testing.T) {
	t.Parallel()
	f := harness.Played(t, `plan) `+acquiring+`; sleep 4; exit 2 ;;
apply) `+acquiring+`
	for arg; do case $arg in -lock-timeout=*) limit=${arg#*=}; echo "may wait $limit" >&2; sleep "${limit%s}";; esac; done
	`+harness.Refused()+` ;;`)
	o := f.Must(t, result.ExitRetry, "apply", "--guard-deletes", "--lock-timeout", "6")
	harness.WantLocked(t, o, f, harness.OtherID)
	wantWaited(t, o, 5*time.Second)
	_, first, _ := strings.Cut(o.Stdout+o.Stderr, "may wait ")
	first, _, _ = strings.Cut(first, "\n")
	if limit, err := time.ParseDuration(first); err != nil || limit > 3*time.Second {
		t.Errorf("the apply may wait %q, want what the plan has left\n%s", first, o)
	}
}

// TestLockWaitWithoutEnd has a runtime that ignores -lock-timeout, so the runner must stop it: one
// polling interval of the runtimes after the timeout if it sees that somebody else holds the lock,
// and later if it cannot look. One runtime dies from the signal, the other one says what it was
// doing.
func TestLockWaitWithoutEnd(t *testing.T) {
	t.Parallel()
	says := `trap 'echo "Error: Error acquiring the state lock" >&2; exit 1' INT
	sleep 600 &
	echo 'Acquiring state lock. This may take a few moments...'
	while :; do wait; done ;;`
	rows := []struct {
		name, step, commands string
		backend              func(*testing.T, *harness.Fixture) harness.Backend
		reason               result.Reason
		message              string
	}{
		{"dies of the signal", "apply", "apply) " + acquiring + "; exec sleep 600 ;;", harness.NewStatesrv, result.ReasonLocked, "--lock-timeout 1s: lock " + harness.OtherID},
		{"says what it did", "init", "init) " + says, harness.NewStatesrv, result.ReasonLocked, "--lock-timeout 1s: lock " + harness.OtherID},
		{"dies, unseen", "apply", "apply) " + acquiring + "; exec sleep 600 ;;", harness.NewHTTP, result.ReasonBackend, "--lock-timeout is 1s"},
		{"says it, unseen", "init", "init) " + says, harness.NewHTTP, result.ReasonBackend, "--lock-timeout is 1s"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			f := harness.PlayedOn(t, row.backend, row.commands)
			l := f.Start(t, "apply", "--lock-timeout", "1")
			l.Says(t, "Acquiring state lock") // the lock was free until then
			f.Backend.Hold(t, harness.OtherID, harness.Other)
			o := l.Finish(t)
			if e := o.Result.Error; o.Code != result.ExitRetry || e == nil || e.Kind != result.KindStep || e.Reason != row.reason || e.Step != row.step {
				t.Errorf("error = %+v, want %s in %s", e, row.reason, row.step)
			}
			if !strings.Contains(o.Stderr, row.message) {
				t.Errorf("the message is not about %q:\n%s", row.message, o.Stderr)
			}
		})
	}
}

// TestNoRetryAfterChanges has a provider whose message reads like one about a lock: an apply that
// has begun to change things must not be started again.
func TestNoRetryAfterChanges(t *testing.T) {
	t.Parallel()
	f := harness.Played(t, `apply)
	echo '{"@level":"info","@message":"probe_file.a: Creating...","type":"apply_start","hook":{"resource":{"addr":"probe_file.a"},"action":"create"}}'
	`+harness.Refused()+` ;;`)
	o := f.Must(t, result.ExitFailed, "apply", "--lock-timeout", "60")
	if e := o.Result.Error; e.Reason != result.ReasonProvider {
		t.Errorf("error = %+v, want a provider's", e)
	}
	if last := o.Result.Steps[len(o.Result.Steps)-1]; last.Attempts > 1 {
		t.Errorf("last step = %+v, want one attempt", last)
	}
}
