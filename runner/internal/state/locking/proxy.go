package locking

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// Lease is a lock that a launcher can see.
type Lease interface {
	backend.Backend
	// Acquire takes the lock, from the holder with the ID dead if that still has it.
	Acquire(ctx context.Context, own lock.Info, dead string) error
}

// Proxy holds a [Lease] for a whole run, in place of a lock that the launcher cannot see. A run that
// dies leaves the Lease, which the launcher hands down as it does any stale lock. Its holder is
// then known to be dead, and so is the holder of the real lock if that was taken on the same host.
//
// A run that dies before it has released the real lock passes those hosts on, in the Lease's info.
type Proxy struct {
	// OfLease follows the Lease. Its stale ID is handed down by a launcher, or by a [Turn].
	OfLease *Tracker

	lease  Lease
	behind *Tracker // follows the real lock

	id   string   // of this run's Lease, once it may have been taken
	dead []string // the hosts that may still hold the real lock
}

// NewProxy returns a proxy for the lock that behind follows, which must have no stale lock of its own.
func NewProxy(lease Lease, stale string, behind *Tracker) *Proxy {
	return &Proxy{OfLease: New(lease, behind.steps, stale), lease: lease, behind: behind}
}

// Enter takes the Lease, before anything may take the real lock.
func (p *Proxy) Enter(ctx context.Context) error {
	t := p.OfLease
	p.behind.pods = t.pods
	holder, err := t.look(ctx, timeout.BeforeStep)
	if err != nil {
		return t.failed(step.Init, err)
	}
	if t.isStale(holder) {
		p.dead = append(strings.Fields(holder.Info), holder.Host())
	} else if t.stale != "" {
		t.unlocked(backend.Compare(holder, t.stale))
	}
	if holder != nil && !t.isStale(holder) {
		if err := t.Wait(ctx, step.Init); err != nil {
			return err
		}
	}
	ctx, cancel := timeout.BeforeStep(ctx, t.steps.Stop)
	defer cancel()
	p.id = tfstate.NewUUID()
	own := lock.Info{ID: p.id, Operation: naming.OperationProxy, Who: "captf-runner@" + t.host, Info: strings.Join(p.dead, " "), Created: time.Now()}
	err = p.lease.Acquire(ctx, own, t.stale)
	t.maybeHeld = err != nil // the request may still arrive
	return t.failed(step.Init, err)
}

// ForceUnlock releases the real lock after init, if a dead host holds it.
func (p *Proxy) ForceUnlock(ctx context.Context) error {
	if len(p.dead) == 0 {
		return nil
	}
	holder, err := p.realHolder(ctx)
	if err != nil {
		return p.behind.failed(step.ForceUnlock, err)
	}
	if holder.Host() != "" && slices.Contains(p.dead, holder.Host()) {
		p.behind.stale = holder.ID
	}
	if err := p.behind.ForceUnlock(ctx); err != nil {
		return err
	}
	p.dead = nil
	return nil
}

// realHolder returns the zero value if the lock is free or nothing tells who holds it. A backend that
// cannot show its lock names the holder when it is asked to release a lock with another ID, or leaves
// that to a command, which here only asks for the lock.
func (p *Proxy) realHolder(ctx context.Context) (lock.Info, error) {
	switch holder, err := p.behind.look(ctx, timeout.BeforeStep); {
	case holder != nil:
		return *holder, nil
	case !errors.Is(err, errors.ErrUnsupported):
		return lock.Info{}, err
	}
	asking, cancel := timeout.BeforeStep(ctx, p.behind.steps.Stop)
	defer cancel()
	found, err := p.behind.backend.Release(asking, p.OfLease.stale, func() (lock.Unlock, error) { return p.probe(ctx) })
	return found.Holder, err
}

func (p *Proxy) probe(ctx context.Context) (lock.Unlock, error) {
	atOnce := func(a runtime.Args) []string {
		a.LockTimeout = 0
		return a.ProbeLock()
	}
	o, err := p.behind.observe(ctx, step.Command{Name: step.LockProbe, Args: atOnce, Quiet: true})
	switch {
	case o.Failure == nil || o.Class == runtime.FailureConfig: // it had the lock
		return lock.Unlock{Outcome: lock.AlreadyUnlocked}, err
	case o.Failure.Reason != result.ReasonLocked:
		return lock.Unlock{}, o.Failure
	}
	holder, _ := lock.ParseText(o.Output.Tail() + "\n" + o.Output.Text())
	return lock.Unlock{Outcome: lock.HeldByOther, Holder: holder}, nil
}

// Leave releases the Lease, unless the real lock may be held by this run or a dead one.
func (p *Proxy) Leave(ctx context.Context) {
	t := p.behind
	if p.id == "" || len(p.dead) > 0 || t.mayHaveLeft() {
		return
	}
	ctx, cancel := timeout.AfterStep(ctx, t.steps.Stop)
	defer cancel()
	if _, err := p.lease.Release(ctx, p.id, nil); err != nil {
		t.steps.Console.Warn("the lock Lease could not be released: the next Job takes it over", "id", p.id, "error", err)
	}
}
