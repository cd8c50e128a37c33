package locking

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// ErrOneSecret means that a state is too large for the runtime of this run.
var ErrOneSecret = errors.New("this runtime keeps a state in one Secret of 1 MiB")

// Check returns an error unless the runtime may open the state for this step.
func (t *Tracker) Check(ctx context.Context, name string) error { return t.check(ctx, name, false) }

// check is [Tracker.Check]. With mustSave, the runtime also has to be able to save the state in its own backend.
func (t *Tracker) check(ctx context.Context, name string, mustSave bool) error {
	state, err := t.inspect(ctx, name)
	if err != nil {
		return err
	}
	if err = state.Verdict; err == nil && state.Chunks > 1 && !t.steps.CanChunk(ctx) {
		err = failure.New(result.ReasonStateTooLarge, "", fmt.Errorf(
			"the state is in Secret %s and %d more, but %w: use Terraform 1.6 or later, or restore a smaller backup", state.Secret, state.Chunks-1, ErrOneSecret))
	}
	if err == nil && mustSave && t.Outgrows(ctx, state.First) {
		err = failure.New(result.ReasonStateTooLarge, "", fmt.Errorf("the state in Secret %s %w", state.Secret, errOutgrows))
	}
	if err == nil {
		return nil
	}
	if holder, _ := t.look(ctx, timeout.BeforeStep); t.isStale(holder) {
		t.saw(holder)
		// Under wrap, that lock is all that keeps the script's own commands from erasing a damaged state.
		err = fmt.Errorf("%w; the lock stays held: %s", err, t.steps.Hints.Either(t.steps.Hints.LeftLock(holder.ID), "do not release it"))
	}
	return t.failed(name, err)
}

// inspect checks the state through [backend.Backend.Inspect]. If a live holder of the lock may be writing the state, it
// waits for the lock and checks again, because a write in progress looks like damage.
func (t *Tracker) inspect(ctx context.Context, name string) (backend.State, error) {
	ctx, cancel := t.steps.Stop.Context(ctx)
	defer cancel()
	for {
		state, err := t.backend.Inspect(ctx, t.isStale)
		state.Verdict = state.Advised(t.steps.Hints)
		switch {
		case t.steps.Stop.Cause() != nil:
			return state, failure.Interrupted(t.steps.Stop, name, "not started")
		case err != nil:
			return state, t.failed(name, failure.Request("", fmt.Errorf("the state could not be checked: %w", backend.Unanswered(err))))
		case state.Writer == nil:
			return state, nil
		}
		t.steps.Console.Info("waiting for the lock, whose holder may be writing the state", "step", name, "holder", state.Writer.String())
		if err := t.waitFor(ctx, name, state.Writer); err != nil {
			return state, err
		}
	}
}

// recheckTime limits a look at the state after a failed command.
const recheckTime = 15 * time.Second

// Recheck is like [Tracker.Check], for the commands that follow a failed one. It does not wait for the lock, and it
// works even after the run was asked to stop. The error is a *failure.Error if asking again is pointless.
func (t *Tracker) Recheck(ctx context.Context) error {
	ctx, cancel := timeout.Share(ctx, t.steps.Stop, recheckTime, timeout.RequestShare)
	defer cancel()
	state, err := t.backend.Inspect(ctx, t.child.left)
	if state.Writer != nil {
		return fmt.Errorf("somebody may be writing the state: %s", state.Writer)
	}
	return cmp.Or(err, state.Advised(t.steps.Hints))
}

// Replace overwrites the state's Secrets directly, under a lock that the runner takes itself. If it has taken over a
// dead holder's lock and the write fails, the lock stays held, because it may be all that protects a damaged state.
func (t *Tracker) Replace(ctx context.Context, b backend.Secrets, compressed []byte) error {
	holder, _ := t.look(ctx, timeout.BeforeStep)
	inherited := t.isStale(holder)
	if !inherited {
		if err := t.Wait(ctx, step.StateReplace); err != nil {
			return err
		}
	}
	return t.steps.Do(step.StateReplace, func() error {
		if err := t.replace(ctx, b, compressed, inherited); err != nil {
			return t.failed(step.StateReplace, fmt.Errorf("%w: run it again", err))
		}
		return nil
	})
}

func (t *Tracker) replace(ctx context.Context, b backend.Secrets, compressed []byte, inherited bool) error {
	ctx, cancel := t.steps.Stop.Context(ctx)
	defer cancel()
	now := time.Now().UTC()
	// The field Who has to name this host, because a launcher looks up that name to tell whether the holder is alive.
	own := lock.Info{
		ID: tfstate.NewUUID(), Operation: step.StateReplace, Who: "captf-runner@" + t.host, Created: now, CreatedText: now.Format(time.RFC3339Nano),
	}
	if err := b.Acquire(ctx, own, t.stale); err != nil {
		return err
	}
	t.child.lock = own.ID
	t.saw(&own)
	t.steps.Report.Save()
	if inherited {
		t.unlocked(lock.Unlock{Outcome: lock.Released})
	}
	kept, err := b.Replace(ctx, compressed)
	if len(kept) > 0 {
		t.steps.Console.Warn("the Secrets that this restore replaces are kept aside", "secrets", kept)
	}
	if inherited {
		if err != nil {
			return err
		}
		// Replace has not changed the version of a chunk that already had the right data, so a late write could still
		// hit it.
		t.fence(ctx, timeout.BeforeStep, t.stale)
	}
	releasing, cancel := timeout.AfterStep(ctx, t.steps.Stop)
	defer cancel()
	if _, held := t.backend.Release(releasing, own.ID, nil); held != nil {
		return errors.Join(err, held)
	}
	t.child.lock = ""
	t.saw(nil)
	return err
}
