// Package backend says where the state of a run is kept. [Backend] is the one seam through which
// the runner reaches the lock and the state by itself, and not by a command of the runtime.
package backend

import (
	"context"
	"errors"

	"github.com/hashicorp/go-version"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/lock"
)

// ErrUnanswered means that a request was accepted, and no answer came.
var ErrUnanswered = errors.New("the backend does not answer")

// ErrOvertaken means that a save would undo the work of another run.
var ErrOvertaken = errors.New(advice.Overtaken)

// Backend is the runner's own access to one state. An error may be a *failure.Error, which gives
// its reason; any other means that the backend could not be reached.
type Backend interface {
	// Holder returns the holder of the lock, or nil if it is free. The error matches
	// errors.ErrUnsupported if this backend cannot tell.
	Holder(ctx context.Context) (*lock.Info, error)
	// WaitFree waits until the lock is free or ctx ends.
	WaitFree(ctx context.Context) (lock.Wait, error)
	// Inspect looks at the state before a runtime opens it. dead tells which holders write nothing.
	Inspect(ctx context.Context, dead func(*lock.Info) bool) (State, error)
	// Peek returns the header of the state. The error matches errors.ErrUnsupported if this backend
	// cannot tell.
	Peek(ctx context.Context) (tfstate.Header, error)
	// Fence makes every write fail that the dead holder of the lock id has sent and that is still on
	// its way. It comes before the release, since nobody else may write until then.
	Fence(ctx context.Context, id string) error
	// Release releases the lock if its ID is still id, and no other. It may leave that to command,
	// which is nil if the runtime cannot run.
	Release(ctx context.Context, id string, command UnlockFunc) (lock.Unlock, error)
	// Explain adds to a failure what the backend knows about its cause.
	Explain(f *failure.Error)
}

// UnlockFunc runs the runtime's force-unlock.
type UnlockFunc func() (lock.Unlock, error)

// State is what [Backend.Inspect] saw. With the zero value, nothing speaks against opening it.
type State struct {
	Unwritten bool       // there is none yet, so a runtime takes the lock to open it
	Writer    *lock.Info // a live holder may be writing it, so nothing else is known
	Verdict   error      // a *failure.Error if a runtime would erase it, misread it or miss it
	Secret    string     // namespace and name of its first Secret
	Chunks    int
}

// Secrets is a backend whose state is in Secrets, which the runner can overwrite where no runtime can.
type Secrets interface {
	// SecretSize returns how many bytes the first Secret holds, or 0 if that is not known.
	SecretSize(ctx context.Context) int64
	// Managed returns the resources that the state had when it was last inspected.
	Managed() tfstate.Managed
	// Acquire takes the lock, from the holder with the ID dead if that still has it.
	Acquire(ctx context.Context, own lock.Info, dead string) error
	// CanBackUp reports whether a launcher can back up the state, which a runtime can read.
	CanBackUp(ctx context.Context) (bool, error)
	// Replace copies the present bytes aside, and returns the names of the copies.
	Replace(ctx context.Context, compressed []byte) (kept []string, err error)
	// Reserve adds Secrets after the end of an intact state, until there are this many.
	Reserve(ctx context.Context, chunks int) error
	// TakeCopy copies an intact state aside, over any earlier copy. DropCopy removes it.
	TakeCopy(ctx context.Context) (journal.Copy, error)
	LoadCopy(ctx context.Context, taken journal.Copy) (compressed []byte, err error)
	DropCopy(ctx context.Context) error
}

// ErrUnknownHolder marks a lock that a runtime could not get, although nobody is seen to hold it.
var ErrUnknownHolder = errors.New(lock.Info{}.String())

// Compare returns what releasing the lock id would find if this is its holder; nil means that the
// lock is free. Released means that id still holds the lock.
func Compare(holder *lock.Info, id string) lock.Unlock {
	switch {
	case holder == nil:
		return lock.Unlock{Outcome: lock.AlreadyUnlocked}
	case holder.ID != id:
		return lock.Unlock{Outcome: lock.HeldByOther, Holder: *holder}
	}
	return lock.Unlock{Outcome: lock.Released}
}

// Opaque is a backend that only the runtime can reach, such as s3 or gcs. Other backends embed it
// for what they have no need of.
type Opaque struct{}

func (Opaque) Holder(context.Context) (*lock.Info, error)                    { return nil, errors.ErrUnsupported }
func (Opaque) WaitFree(context.Context) (lock.Wait, error)                   { return lock.Wait{}, errors.ErrUnsupported }
func (Opaque) Inspect(context.Context, func(*lock.Info) bool) (State, error) { return State{}, nil }
func (Opaque) Fence(context.Context, string) error                           { return nil }
func (Opaque) Explain(*failure.Error)                                        {}

func (Opaque) Peek(context.Context) (tfstate.Header, error) {
	return tfstate.Header{}, errors.ErrUnsupported
}

func (Opaque) Release(_ context.Context, _ string, command UnlockFunc) (lock.Unlock, error) {
	if command == nil {
		return lock.Unlock{Outcome: lock.Unsupported}, nil
	}
	return command()
}

// CanChunk reports whether a runtime reads and writes a state of several Secrets.
// A Terraform whose version cannot be parsed gets the benefit of the doubt.
func CanChunk(tofu bool, release string) bool {
	v, err := version.NewVersion(release)
	return !tofu && (err != nil || v.Core().GreaterThanOrEqual(version.Must(version.NewVersion("1.6.0"))))
}
