// Package byhand has what the commands share that change a state without a Job: they keep clear of Jobs, hold the
// lock, and keep a copy of what they replace or delete.
package byhand

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/alias"
	"github.com/captf/captf-runner/internal/state/stacklock"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// lockedTime limits the work under the lock, which an interrupt does not cut short.
const lockedTime = 5 * time.Minute

// Stack is the stack whose state a command changes.
type Stack struct {
	Clients launch.Clients
	Object  naming.Object
	// Suffix is that of the state. It is the object's own, unless the state is [Stack.Misplaced].
	Suffix string
	Captf  string // how the commands in advice begin
}

// Misplaced reports whether the state lies under another suffix than the one that the object's Jobs use.
func (s Stack) Misplaced() bool { return s.Suffix != naming.Suffix(s.Object) }

// View returns the view in which the state has the object's own suffix.
func (s Stack) View() alias.View { return alias.New(s.Object, s.Suffix) }

// Secrets returns the client of that view.
func (s Stack) Secrets() launch.Secrets { return s.View().Secrets(s.Clients.Secrets) }

// Chunks gives access to the state.
func (s Stack) Chunks() chunks.API {
	return chunks.API{Secrets: s.Secrets(), Leases: s.View().Leases(s.Clients.Leases)}
}

// Copies gives access to the backups and rescue sets.
func (s Stack) Copies() backup.Store { return backup.Store{Secrets: s.Secrets()} }

// Labels returns those by which Jobs find the state.
func (s Stack) Labels() (map[string]string, error) {
	own, err := naming.Labels(s.Object)
	return naming.BackendSelector(s.Suffix, own), err
}

// CheckLock returns the verdict on the state's lock.
func (s Stack) CheckLock(ctx context.Context) (lock.Finding, error) {
	return stacklock.Checker{Leases: s.Clients.Leases, Pods: s.Clients.Pods, Launched: s.Clients.Phase}.Check(ctx, s.Object, s.Suffix)
}

// Locked calls work while it holds the lock for an operation. It takes over the lock with the ID stale, if there is one.
// work gets the ID of the new lock.
func (s Stack) Locked(ctx context.Context, operation, stale string, work func(ctx context.Context, lockID string) error) error {
	labels, err := s.Labels()
	if err != nil {
		return err
	}
	host, _ := os.Hostname() // only for people
	claim := lock.Claim{
		Name: naming.LockLease(s.Suffix), Labels: labels, Stale: stale,
		Info: lock.Info{ID: rand.Text(), Operation: operation, Who: "captf@" + host, Created: time.Now()},
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockedTime)
	defer cancel()
	err = lock.Acquire(ctx, s.Clients.Leases, claim)
	if errors.Is(err, lock.ErrHeld) {
		return fmt.Errorf("%w: %s lock show says what to do", err, s.Captf)
	}
	if err != nil {
		return err
	}
	err = work(ctx, claim.Info.ID)
	_, errRelease := lock.Release(ctx, s.Clients.Leases, claim.Name, claim.Info.ID)
	return errors.Join(err, errRelease)
}

// CheckJobs returns an error unless every Job has ended, and its outcome is recorded.
func (s Stack) CheckJobs(runs []launch.Run) error {
	for _, run := range runs {
		switch {
		case !run.Finished:
			return fmt.Errorf("job %s is running: wait for it to end", run.Name)
		case !run.Booked && !run.ByCAPTF: // booking would take the changed state for the Job's work
			return fmt.Errorf("job %s has ended, but its outcome is not recorded yet: wait for its controller, or run: %s launch attach %s -n %s",
				run.Name, s.Captf, run.Name, s.Object.Namespace)
		}
	}
	return nil
}

// CheckSecrets returns an error unless the set is the state that a Job would find.
func (s Stack) CheckSecrets(set *chunks.Set) error {
	if set.Unclaimed() {
		return nil
	}
	for _, secret := range set.Found {
		_, isChunk := naming.StatePart(naming.Suffix(s.Object), secret.Name)
		if !isChunk {
			return fmt.Errorf("secret %s has the labels of the state, but is not one of its chunks: %s doctor says what to do", secret.Name, s.Captf)
		}
	}
	if err := set.CheckLabels(); err != nil {
		return fmt.Errorf("%w; %s doctor says what to do", err, s.Captf)
	}
	return nil
}

// Unsaved returns the Jobs that could not save their state, and so keep others from starting.
func Unsaved(runs []launch.Run) (jobs []string) {
	for i, run := range runs {
		//lint:ignore SA1019 captf must judge by the launcher's own rule
		if launch.Unsaved(runs, i) {
			jobs = append(jobs, run.Name)
		}
	}
	return jobs
}
