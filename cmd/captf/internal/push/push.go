// Package push implements captf state push. It writes a state from a file into the Secrets of a stack, so that the
// stack's Jobs build on it.
//
// [Request.Do] reads and writes, and verdict.go has the decisions. A twin is another state of the namespace with the
// same lineage as the pushed one, as when a stack is renamed.
package push

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/cmd/captf/internal/byhand"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/lock"
)

// Request asks to make File the state of a stack.
type Request struct {
	byhand.Stack
	File  File
	Force bool // replace a state that may have resources
}

// Done says what a push did.
type Done struct {
	Written bool     // false if the Secrets had this state already
	Kept    []string // the Secrets with a copy of what was replaced
	Unsaved []string // the Jobs that could not save their state, and so still keep other Jobs from starting
	Twins   []Twin
}

// Do pushes the state under its lock. It can be repeated.
func (r Request) Do(ctx context.Context) (done Done, err error) {
	held, err := r.CheckLock(ctx)
	if err != nil {
		return done, err
	}
	twins, err := r.findTwins(ctx)
	if err != nil {
		return done, err
	}
	// Check before taking the lock, so that a refused push leaves a stale lock in place. The next Job needs that
	// lock as proof that it may repair a partly written state.
	if _, err := r.check(ctx, twins); err != nil {
		return done, err
	}
	stale := ""
	if held.Verdict == lock.Stale {
		stale = held.Lock.ID()
	}
	err = r.Locked(ctx, "state push", stale, func(ctx context.Context, _ string) (err error) {
		done, err = r.locked(ctx, twins)
		return err
	})
	return done, err
}

// check reads the stack's Jobs, journal and state. It returns them, with an error if the push must not go ahead.
func (r Request) check(ctx context.Context, twins []Twin) (p present, err error) {
	p.twins = twins
	if p.runs, err = r.Clients.Look(ctx, r.Object); err != nil {
		return p, err
	}
	if p.journal, err = (store.Store{Secrets: r.Clients.Secrets}).Journal(r.Suffix).Read(ctx); err != nil {
		return p, err
	}
	if p.set, err = r.Chunks().Gather(ctx, r.Object); err != nil {
		return p, err
	}
	return p, r.refusal(p)
}

func (r Request) locked(ctx context.Context, twins []Twin) (done Done, err error) {
	p, err := r.check(ctx, twins)
	if err != nil {
		return done, err
	}
	done.Unsaved = byhand.Unsaved(p.runs)
	done.Written = !p.holds(r.File)
	done.Twins = twins
	if done.Written {
		histories := store.Store{Secrets: r.Clients.Secrets}
		if err := histories.EndApproval(ctx, r.Object, "a push of the state", ""); err != nil {
			return Done{}, err
		}
		if done.Kept, err = r.Keep(ctx, p.set); err != nil {
			return done, err
		}
	}
	// Copy the journal before the state. An apply that found the state without the journal would create the journal's
	// objects again.
	if err := r.copyJournals(ctx, p, done.Written); err != nil {
		return done, err
	}
	if done.Written {
		if err := r.write(ctx, p.set); err != nil {
			return done, fmt.Errorf("%w: the state may be incomplete until you push it again, with --force", err)
		}
	}
	set, err := r.Chunks().Gather(ctx, r.Object)
	if err == nil {
		err = r.Copies().Endorse(ctx, set)
	}
	if err != nil {
		return done, fmt.Errorf("the state is written, but Jobs may not trust it until you push it again: %w", err)
	}
	return done, r.markJournals(ctx, twins)
}
