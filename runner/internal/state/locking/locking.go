// Package locking owns what a run knows about the state's lock: it waits for other holders, tells
// which lock is its own child's, and releases the lock of a dead holder. Since a held lock is all
// that protects a damaged state, it also decides when a runtime may open the state.
//
// [Tracker] gathers and acts; the decisions are in verdict.go.
package locking

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// Tracker follows the lock through one run.
type Tracker struct {
	backend backend.Backend
	steps   *step.Runner
	host    string
	pods    lock.Pods // nil unless the run may read the pods of its namespace

	stale  string       // ID of the dead holder's lock that the run releases first
	unlock *lock.Unlock // what became of that; nil until it is known
	holder lock.Info    // who was last seen to hold the lock
	freeAt time.Time    // when the lock was seen free in passing
	child  child

	released, maybeHeld bool // of the child's lock
}

// New returns a tracker that will release the lock stale, unless that is empty.
func New(b backend.Backend, steps *step.Runner, stale string) *Tracker {
	host, _ := os.Hostname() // without one, no lock counts as this run's
	return &Tracker{backend: b, steps: steps, host: host, stale: stale}
}

// look returns the holder of the lock, or nil if it is free or there is an error.
func (t *Tracker) look(ctx context.Context, bound timeout.Bound) (*lock.Info, error) {
	ctx, cancel := bound(ctx, t.steps.Stop)
	defer cancel()
	return t.backend.Holder(ctx)
}

// saw notes the holder of the lock; nil means that it is free, or of no concern.
func (t *Tracker) saw(holder *lock.Info) {
	t.holder = *cmp.Or(holder, &lock.Info{})
	t.report()
}

// lookAfter notes the holder after a failed command: as seen, or else as the command printed it.
func (t *Tracker) lookAfter(ctx context.Context, bound timeout.Bound, out *runtime.Output) {
	if holder, err := t.look(ctx, bound); err == nil {
		t.saw(holder)
	} else if info, ok := lock.ParseText(out.Tail() + "\n" + out.Text()); ok {
		t.saw(&info)
	}
}

func (t *Tracker) report() {
	h := t.holder
	l := result.Lock{ID: h.ID, Who: h.Who, Operation: h.Operation, Created: h.CreatedText, Released: t.released, MaybeHeld: t.maybeHeld}
	if t.unlock != nil {
		l.ForceUnlock = &result.ForceUnlock{ID: t.stale, Outcome: result.Outcome(t.unlock.Outcome)}
	}
	t.steps.Report.Lock(l)
}

// failed returns the failure of a step for an error of the backend. One of a step stays as it is.
func (t *Tracker) failed(name string, err error) error {
	switch f, ok := errors.AsType[*failure.Error](err); {
	case err == nil, ok && f.Step != "":
		return err
	case t.steps.Stop.Cause() != nil:
		return failure.Interrupted(t.steps.Stop, name, "the step was interrupted")
	}
	f := failure.New(cmp.Or(failure.ReasonOf(err), result.ReasonBackend), name, err)
	t.backend.Explain(f)
	return f
}
