// Package push puts a state from a file into the Secrets of an object, so that its Jobs build on it.
//
// [Request.Do] gathers and acts; the decisions are in verdict.go.
package push

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// lockedTime limits the work under the lock, which an interrupt does not cut short.
const lockedTime = 5 * time.Minute

// Request asks for a push.
type Request struct {
	Clients launch.Clients
	Object  naming.Object
	File    File
	Force   bool   // replace a state that may have resources
	Captf   string // how the commands in advice begin
}

// Done says what a push did.
type Done struct {
	Written bool     // false if the Secrets had this state already
	Kept    []string // the Secrets with a copy of what was replaced
	Unsaved []string // the Jobs that still keep others from starting, because they could not save their state
}

// Do pushes the state under its lock. It can be repeated.
func (r Request) Do(ctx context.Context) (Done, error) {
	name := naming.LockLease(naming.Suffix(r.Object))
	held, err := lock.Check(ctx, r.Clients.Leases, name, func(pod string) bool { return naming.OwnsPod(r.Object, pod) }, r.Clients.Phase)
	if err != nil {
		return Done{}, err
	}
	// A push that is refused leaves a stale lock alone: the next Job mends a torn state by it.
	if _, err := r.check(ctx); err != nil {
		return Done{}, err
	}
	claim, err := r.claim(name, held)
	if err != nil {
		return Done{}, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockedTime)
	defer cancel()
	if err := lock.Acquire(ctx, r.Clients.Leases, claim); errors.Is(err, lock.ErrHeld) {
		return Done{}, fmt.Errorf("%w: %s lock show says what to do", err, r.Captf)
	} else if err != nil {
		return Done{}, err
	}
	done, err := r.locked(ctx)
	_, errRelease := lock.Release(ctx, r.Clients.Leases, name, claim.Info.ID)
	return done, errors.Join(err, errRelease)
}

func (r Request) claim(name string, held lock.Finding) (lock.Claim, error) {
	labels, err := r.labels()
	host, _ := os.Hostname() // only for people
	c := lock.Claim{Name: name, Labels: labels, Info: lock.Info{ID: rand.Text(), Operation: "state push", Who: "captf@" + host, Created: time.Now()}}
	if held.Verdict == lock.Stale {
		c.Stale = held.Lock.ID()
	}
	return c, err
}

// labels returns those by which the object's Jobs find the state.
func (r Request) labels() (map[string]string, error) {
	own, err := naming.Labels(r.Object)
	return naming.BackendSelector(naming.Suffix(r.Object), own), err
}

// check returns what is there, and an error unless the push may go ahead.
func (r Request) check(ctx context.Context) (p present, err error) {
	if p.runs, err = r.Clients.Look(ctx, r.Object); err != nil {
		return p, err
	}
	if p.journal, err = r.Clients.Journal(naming.Suffix(r.Object)).Read(ctx); err != nil {
		return p, err
	}
	if p.set, err = r.gather(ctx); err != nil {
		return p, err
	}
	return p, r.refusal(p)
}

func (r Request) gather(ctx context.Context) (*chunks.Set, error) {
	return chunks.API{Secrets: r.Clients.Secrets}.Gather(ctx, r.Object)
}

func (r Request) copies() backup.Store { return backup.Store{Secrets: r.Clients.Secrets} }

func (r Request) locked(ctx context.Context) (done Done, err error) {
	p, err := r.check(ctx)
	if err != nil {
		return done, err
	}
	for i, run := range p.runs {
		//lint:ignore SA1019 captf must judge by the launcher's own rule
		if launch.Unsaved(p.runs, i) {
			done.Unsaved = append(done.Unsaved, run.Name)
		}
	}
	if done.Written = !p.holds(r.File); done.Written {
		histories := store.Store{Secrets: r.Clients.Secrets}
		if err := histories.EndApproval(ctx, r.Object, "a push of the state", ""); err != nil {
			return Done{}, err
		}
		if done.Kept, err = r.keep(ctx, p.set); err != nil {
			return done, err
		}
		if err := r.write(ctx, p.set); err != nil {
			return done, fmt.Errorf("%w: the state may be incomplete until you push it again, with --force", err)
		}
	}
	set, err := r.gather(ctx)
	if err == nil {
		err = r.copies().Endorse(ctx, set)
	}
	if err != nil {
		return done, fmt.Errorf("the state is written, but Jobs may not trust it until you push it again: %w", err)
	}
	return done, nil
}
