// Package byhand has the steps that captf state push and captf state forget share. Both change a state without a Job.
// So both check that no Job is running, hold the state's lock, and keep a copy of what they replace or delete.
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

// lockedTime limits the work that is done under the state's lock. An interrupt does not cancel that work, so this is
// its only limit.
const lockedTime = 5 * time.Minute

// Stack is the stack whose state a command changes.
type Stack struct {
	Clients launch.Clients
	Object  naming.Object
	// Suffix is the suffix in the names of the state's Secrets. It is the one derived from Object, unless the state is
	// [Stack.Misplaced].
	Suffix string
	Captf  string // the program as the user types it, for suggested commands
}

// Misplaced reports whether the state is stored under another suffix than the one that the stack's Jobs use, as after a
// restore from another namespace.
func (s Stack) Misplaced() bool { return s.Suffix != naming.Suffix(s.Object) }

// View returns the mapping between the suffix under which the state is stored and the suffix that is derived from the
// stack.
func (s Stack) View() alias.View { return alias.New(s.Object, s.Suffix) }

// Secrets returns a client in which the state's Secrets have the names that are derived from the stack, even if the
// state is [Stack.Misplaced].
func (s Stack) Secrets() launch.Secrets { return s.View().Secrets(s.Clients.Secrets) }

// Chunks returns the API for reading and deleting the Secrets of the state.
func (s Stack) Chunks() chunks.API {
	return chunks.API{Secrets: s.Secrets(), Leases: s.View().Leases(s.Clients.Leases)}
}

// Copies gives access to the backups and rescue sets.
func (s Stack) Copies() backup.Store { return backup.Store{Secrets: s.Secrets()} }

// Labels returns the labels by which the stack's Jobs find the state's Secrets.
func (s Stack) Labels() (map[string]string, error) {
	own, err := naming.Labels(s.Object)
	return naming.BackendSelector(s.Suffix, own), err
}

// CheckLock reads the state's lock, and finds out whether its holder is alive.
func (s Stack) CheckLock(ctx context.Context) (lock.Finding, error) {
	return stacklock.Checker{Leases: s.Clients.Leases, Pods: s.Clients.Pods, Launched: s.Clients.Phase}.Check(ctx, s.Object, s.Suffix)
}

// Locked takes the state's lock, calls the function work with the new lock's ID, and releases the lock. The lock info
// names the given operation. If the parameter stale is not empty, it is the ID of an existing lock that may be taken
// over.
func (s Stack) Locked(ctx context.Context, operation, stale string, work func(ctx context.Context, lockID string) error) error {
	labels, err := s.Labels()
	if err != nil {
		return err
	}
	host, _ := os.Hostname() // the host name is only shown to people, so it may be empty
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

// CheckJobs returns an error unless every Job has ended, and its outcome is recorded. A Job of CAPTF's controller only
// has to have ended.
func (s Stack) CheckJobs(runs []launch.Run) error {
	for _, run := range runs {
		switch {
		case !run.Finished:
			return fmt.Errorf("job %s is running: wait for it to end", run.Name)
		// A launcher that records the outcome later would take the changed state for this Job's work.
		case !run.Booked && !run.ByCAPTF:
			return fmt.Errorf("job %s has ended, but its outcome is not recorded yet: wait for its controller, or run: %s launch attach %s -n %s",
				run.Name, s.Captf, run.Name, s.Object.Namespace)
		}
	}
	return nil
}

// CheckSecrets returns an error if a Job would not find exactly the Secrets of set as its state: one of them is not a
// chunk of the state, or their labels are wrong.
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

// Unsaved returns the names of the Jobs that could not save their state, and so keep other Jobs from starting.
func Unsaved(runs []launch.Run) (jobs []string) {
	for i, run := range runs {
		if launch.Unsaved(runs, i) {
			jobs = append(jobs, run.Name)
		}
	}
	return jobs
}
