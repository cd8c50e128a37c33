package locking

import (
	"context"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/report"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// plainLock is a lock that anybody can see, take and release.
type plainLock struct {
	backend.Opaque
	holder *lock.Info
}

func (l *plainLock) Holder(context.Context) (*lock.Info, error) { return l.holder, nil }

func (l *plainLock) Acquire(_ context.Context, own lock.Info, dead string) error {
	if l.holder != nil && l.holder.ID != dead {
		return lock.ErrHeld
	}
	l.holder = &own
	return nil
}

func (l *plainLock) Release(_ context.Context, id string, _ backend.UnlockFunc) (lock.Unlock, error) {
	found := backend.Compare(l.holder, id)
	if found.Outcome == lock.Released {
		l.holder = nil
	}
	return found, nil
}

// An earlier command of the pod "me" has left the Lease, with the dead pod "old" on its list.
func TestCommandTakesOverTheLeaseOfItsOwnPod(t *testing.T) {
	for host, isReleased := range map[string]bool{"old": true, "me": false} {
		con, stop := console.New(io.Discard, false, slog.DiscardHandler), runtime.NewStop(time.Minute)
		steps := &step.Runner{Stop: stop, Console: con, Report: report.New(result.Result{}, con, stop), Budget: &timeout.LockBudget{}}
		earlier := lock.Info{ID: "lease", Operation: naming.OperationProxy, Who: "captf-runner@me", Info: "old"}
		lease, state := &plainLock{holder: &earlier}, &plainLock{holder: &lock.Info{ID: "real", Who: "root@" + host}}
		p := NewProxy(lease, "", New(state, steps, ""))
		p.OfLease.host = "me"
		NewTurn(&onlyLease{}, Pod{Name: "me", Shared: true}, p.OfLease).handDown(lock.Finding{Verdict: lock.Stale, Lock: lock.Lock{Holder: earlier.ID, Info: earlier}})
		if err := p.Enter(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := p.ForceUnlock(t.Context()); err != nil {
			t.Fatal(err)
		}
		p.Leave(t.Context())
		// As long as the lock is held, the next pod needs the Lease to know whose it is.
		if (state.holder == nil) != isReleased || (lease.holder == nil) != isReleased {
			t.Errorf("after a lock of %s, the state has the holder %v, and the Lease %v", host, state.holder, lease.holder)
		}
	}
}
