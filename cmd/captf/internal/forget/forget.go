// Package forget implements captf state forget. It deletes the state of a stack without touching a resource, so that
// the stack's name is new again. purge.go has captf state purge, which deletes what is left afterwards.
//
// [Request.Look] reads what exists, verdict.go decides whether it may go, and [Request.Do] removes it. A state is
// misplaced if it is stored under another suffix than the stack's Jobs use, as after a restore from another namespace.
package forget

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/byhand"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// operation is the name under which this command takes the state's lock.
const operation = "state forget"

// Request asks to forget a state.
type Request struct {
	byhand.Stack
	Target  string // the arguments that name the state in suggested commands, such as "prod -n infra"
	Kubectl string // kubectl with the flags that choose the cluster, for suggested commands
}

// Present is everything that [Request.Look] has found for a stack.
type Present struct {
	State   *chunks.Set
	Journal byhand.Journal
	Copies  []backup.Set

	lock   lock.Finding
	runs   []launch.Run           // the stack's Jobs; empty if the state is stored under another suffix than the Jobs use
	leases []coordinationv1.Lease // all Leases of the namespace
	// jobOwners has the owners of the Jobs whose labels name this stack. It is only set if the state is
	// [byhand.Stack.Misplaced].
	jobOwners []metav1.OwnerReference
	// live and dead name the Jobs that hold the stack's leases. A live Job is running or about to start, and a dead one
	// is not.
	live, dead []string
}

// Look returns everything that is stored for the stack. It also returns an error if the state must not be forgotten. It
// changes nothing.
func (r Request) Look(ctx context.Context) (Present, error) {
	p, err := r.gather(ctx)
	if err == nil {
		err = r.refusal(p)
	}
	return p, r.View().Error(err)
}

func (r Request) gather(ctx context.Context) (p Present, err error) {
	p.lock, err = r.CheckLock(ctx)
	if err != nil {
		return p, err
	}
	if r.Misplaced() {
		p.jobOwners, err = r.jobOwners(ctx)
	} else {
		p.runs, err = r.Clients.Look(ctx, r.Object)
	}
	if err != nil {
		return p, err
	}
	if err := r.gatherLeases(ctx, &p); err != nil {
		return p, err
	}
	p.Journal, err = byhand.ReadJournal(ctx, r.Clients.Secrets, r.Suffix)
	if err != nil {
		return p, err
	}
	p.Copies, err = r.Copies().List(ctx, r.Object)
	if err != nil {
		return p, err
	}
	p.State, err = r.Chunks().Gather(ctx, r.Object)
	return p, err
}

func (r Request) jobOwners(ctx context.Context) (owners []metav1.OwnerReference, err error) {
	name, err := naming.LabelValue(r.Object.Name)
	if err != nil {
		return nil, err
	}
	jobs, err := r.Clients.Jobs.List(ctx, metav1.ListOptions{LabelSelector: naming.LabelOwnerName + "=" + name})
	if err != nil {
		return nil, fmt.Errorf("list jobs: %w", err)
	}
	for _, job := range jobs.Items {
		owners = append(owners, job.OwnerReferences...)
	}
	return owners, nil
}

func (r Request) gatherLeases(ctx context.Context, p *Present) error {
	list, err := r.Clients.Leases.List(ctx, metav1.ListOptions{})
	if err != nil {
		return fmt.Errorf("list leases: %w", err)
	}
	p.leases = list.Items
	for _, held := range list.Items {
		record := lease.FromLease(&held)
		if record.Job == "" || !r.usesLease(held.Name) {
			continue
		}
		job, err := r.Clients.Holder(ctx, record.Job)
		if err != nil {
			return err
		}
		if lease.Judge(record, job, time.Now()) == lease.Live {
			p.live = append(p.live, record.Job)
		} else {
			p.dead = append(p.dead, record.Job)
		}
	}
	return nil
}

// leaseOwner returns the stack whose Leases are deleted with the state. For a state from another namespace, it leaves
// out the Cluster API cluster. The cluster's Lease has no suffix in its name, so it belongs to the stack of the same
// name that runs in this namespace.
func (r Request) leaseOwner() naming.Object {
	o := r.Object
	if r.Misplaced() {
		o.Cluster = ""
	}
	return o
}

func (r Request) usesLease(name string) bool {
	for _, own := range naming.Leases(r.leaseOwner()) {
		if r.View().Stored(own) == name {
			return true
		}
	}
	return false
}

// Do backs up and deletes the state, under its lock. The parameter shown is the result of [Request.Look] that the user
// has agreed to, and Do fails if the state has changed since. It returns the names of the backup's Secrets, even
// together with an error. After an error it can be called again.
func (r Request) Do(ctx context.Context, shown Present) (kept []string, err error) {
	err = r.Locked(ctx, operation, shown.lock.Lock.ID(), func(ctx context.Context, lockID string) error {
		p, err := r.Look(ctx)
		if err != nil {
			return err
		}
		if p.State.Version() != shown.State.Version() {
			return errChanged
		}
		kept, err = r.Keep(ctx, p.State)
		if err != nil {
			return fmt.Errorf("nothing was removed, because the state has no sound backup: %w", err)
		}
		if err := r.remove(ctx, p, lockID); err != nil {
			return fmt.Errorf("%w; a part may be removed already, so repeat the command", err)
		}
		return nil
	})
	return kept, r.View().Error(err)
}
