package launch

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/runner/launch/internal/orphan"
	"github.com/captf/captf-runner/runner/launch/internal/reader"
	"github.com/captf/captf-runner/runner/launch/internal/slots"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/state"
)

// KeepJobs is the default of [Launcher.Keep].
const KeepJobs = 10

// minKeep is enough Jobs to compute the longest backoff.
const minKeep = 6

// Launcher makes passes over the objects of one namespace. No result depends on its memory, so any
// number of launchers may work at the same time. Use one for all workers of a process: a copy
// has its own queue for [Launcher.MaxRunning], and no watch.
type Launcher struct {
	Clients Clients
	// WaitForForeignLock makes passes wait while someone other than the object's Jobs holds the
	// lock. By default a Job starts anyway and waits for the lock until its lock timeout.
	WaitForForeignLock bool
	// Policy may refuse to create a Job by returning an error. If it is nil, no Job is refused.
	Policy func(ctx context.Context, order Order) error
	// Metrics records what happens. It may be nil.
	Metrics Recorder
	// Keep is how many finished Jobs of each operation are kept: 0 means [KeepJobs], and values below 6 mean 6. Beyond
	// that number, the Jobs of up to 100 plans that have not been applied stay for 14 days. A Job also stays while a
	// pass still needs it, for example because its outcome is not recorded or its state is not saved.
	Keep int
	// MaxRunning is how many Jobs may run in the namespace at once; 0 means any number. The object that has waited
	// longest starts next. The limit and the order are exact for the passes of one launcher. With n launchers, the
	// limit may be exceeded by n-1.
	MaxRunning int
	// Now is the clock. If it is nil, time.Now is used.
	Now func() time.Time
	// Log receives a line when a Job starts and when it ends, and problems that are neither errors nor
	// events. If it is nil, they are dropped.
	Log *slog.Logger

	mem *memory
}

// Report says what a pass found and did.
type Report struct {
	// Decision is what the pass did. If a start had to wait for a lease or was refused by the
	// policy, it says so.
	Decision Decision
	// Created is the name of the Job that was created, empty if none was.
	Created string
	// Booked has the finished runs whose outcomes this pass has recorded and acted upon. Each run is in the report of
	// only one pass.
	Booked []Run
	// Gone is true if the object may be deleted now: its state was deleted after a destroy, or is kept without an
	// owner.
	Gone bool
	// Runs has the object's existing Jobs, oldest first, as they were before this pass.
	Runs []Run
	// Condition is the object's StateReadable condition. Condition and State are zero while a Job
	// is active.
	Condition state.Condition
	// State is nil if the state cannot be read.
	State *state.Summary
	// Again is true if the next pass is due at once.
	Again bool
	// After is how long to wait before the next pass, even if nothing changes. It is 0 if only a
	// change makes a pass necessary, and has no meaning if Again is true.
	After time.Duration
}

// Last returns the newest run of d that has finished and whose outcome is recorded and acted upon (see [Run.Booked]),
// or nil if there is none.
func (r Report) Last(d Desired) *Run {
	for i := len(r.Runs) - 1; i >= 0; i-- {
		if r.Runs[i].same(d) && r.Runs[i].Booked {
			return &r.Runs[i]
		}
	}
	return nil
}

// Outputs returns the outputs that are not sensitive, or nil if the state could not be read.
func (r Report) Outputs() map[string]json.RawMessage {
	if r.State == nil {
		return nil
	}
	values := map[string]json.RawMessage{}
	for name, output := range r.State.Outputs {
		if !output.Sensitive {
			values[name], _ = json.Marshal(output.Value) // compact, so that it equals what a status holds
		}
	}
	return values
}

// Pass does the one thing that is due for the object, if any. It may be called at any time and as
// often as desired. An error names the object and the step. What was done before the error stays,
// and the next pass continues from there.
func (l *Launcher) Pass(ctx context.Context, o Object) (Report, error) {
	p, err := attempt(ctx, l.session(o.Identity()), func(read reader.Reader) *pass { return l.passOver(o, read) })
	return p.report, err
}

// Preview returns what the next pass would do, and the Job that it would create, or nil if it would
// create none. It writes nothing, so it cannot tell whether the leases are available.
func (l *Launcher) Preview(ctx context.Context, o Object) (Decision, *batchv1.Job, error) {
	p := l.passOver(o, l.Clients.live(o.Identity()))
	d, err := p.gatherAndDecide(ctx)
	if err != nil || d.Action != Start {
		return d, nil, p.wrap("gather", err)
	}
	files, parts, err := p.render(ctx)
	if err != nil {
		return d, nil, p.wrap("start", err)
	}
	_, job, err := p.seen.order(p.ref, d, files, len(parts))
	if err != nil {
		return *refuse(ReasonInvalidTemplate, "%v", err), nil, nil
	}
	p.addRequests(ctx, job)
	return d, job, nil
}

func (l *Launcher) now() time.Time {
	if l.Now == nil {
		return time.Now()
	}
	return l.Now()
}

func (l *Launcher) log() *slog.Logger {
	if l.Log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return l.Log
}

func (l *Launcher) metrics() Recorder {
	if l.Metrics == nil {
		return uncounted{}
	}
	return l.Metrics
}

func (l *Launcher) keep() int {
	if l.Keep == 0 {
		return KeepJobs
	}
	return max(l.Keep, minKeep)
}

func (l *Launcher) gate() lease.Gate {
	return lease.Gate{Leases: l.Clients.Leases, Jobs: l.Clients.Holder, Now: l.Now}
}

// memory is what the passes of one launcher share. It is behind a pointer because callers copy
// launchers, for example to give one the clients of another namespace.
type memory struct {
	of            *Launcher
	watch         atomic.Pointer[reader.Watch] // nil without [Launcher.Watch]
	slots         *slots.Pool
	orphanMarkers orphan.Registry
	// owners maps a state's suffix to the corev1.ObjectReference of its object, so that the watch can wake the object
	// when the state is deleted. The state's Secrets need not name their object.
	owners sync.Map

	caller    cached[string]
	unbounded cached[bool] // the namespace has no LimitRange
	expired   atomic.Int64 // when expired histories were last removed, in Unix seconds
}

// remembering guards the field mem of every launcher.
var remembering sync.Mutex

// memory returns the launcher's own memory. A new launcher or a copy starts with an empty one.
func (l *Launcher) memory() *memory {
	remembering.Lock()
	defer remembering.Unlock()
	if l.mem == nil || l.mem.of != l {
		l.mem = &memory{of: l, slots: slots.NewPool(slots.Namespace{
			Limit:   func() int { return l.MaxRunning },
			Running: func(ctx context.Context) ([]string, error) { return reader.Running(ctx, l.Clients.Jobs, l.watching()) },
			Now:     l.now,
		})}
	}
	return l.mem
}
