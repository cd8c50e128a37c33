package launch

import (
	"context"
	"log/slog"
	"time"

	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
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
	// Keep is how many booked Jobs of each operation are kept: 0 means [KeepJobs], and values below
	// 6 mean 6.
	Keep int
	// MaxRunning is how many Jobs may run in the namespace at once; 0 means any number. The object
	// that has waited longest starts next. Both hold for all passes of one launcher; n launchers may
	// exceed the limit by n-1.
	MaxRunning int
	// Now is the clock. If it is nil, time.Now is used.
	Now func() time.Time
	// Log receives problems that are neither errors nor events. If it is nil, they are dropped.
	Log *slog.Logger

	mem      *memory
	patience time.Duration // with the watch; 0 means defaultPatience
}

// Recorder records what happens during passes. Its methods may be called concurrently.
// *metrics.Metrics implements it.
type Recorder interface {
	// JobEnded is called once for each Job, by the launcher that booked it. r is nil if the Job
	// left no result; took is the time from its creation to its end.
	JobEnded(o naming.Object, op naming.Op, r *result.Result, took time.Duration)
	// ForceUnlocked is called for each Job that was given the ID of a stale lock.
	ForceUnlocked(o naming.Object)
	// StateRead is called after each attempt to read a state. If the state does not exist yet, err
	// has the reason state.NotFound. sum is nil if the state cannot be read; for an encrypted state
	// it has no outputs.
	StateRead(o naming.Object, sum *state.Summary, err error)
	// BackedUp is called after each attempt to back up a state. made is false if there was a backup
	// already or if err is not nil.
	BackedUp(o naming.Object, made bool, err error)
	// Pruned is called with the number of backups that were removed, if any were.
	Pruned(o naming.Object, n int)
	// Waited is called for each pass that could not start what is due. The reason is one of this
	// package or a lease.Reason.
	Waited(o naming.Object, reason string)
}

// uncounted is the Recorder of a launcher without one.
type uncounted struct{}

func (uncounted) JobEnded(naming.Object, naming.Op, *result.Result, time.Duration) {}
func (uncounted) ForceUnlocked(naming.Object)                                      {}
func (uncounted) StateRead(naming.Object, *state.Summary, error)                   {}
func (uncounted) BackedUp(naming.Object, bool, error)                              {}
func (uncounted) Pruned(naming.Object, int)                                        {}
func (uncounted) Waited(naming.Object, string)                                     {}

// Report says what a pass found and did.
type Report struct {
	// Decision is what the pass did. If a start had to wait for a lease or was refused by the
	// policy, it says so.
	Decision Decision
	// Created is the name of the Job that was created, empty if none was.
	Created string
	// Booked has the runs that this pass has booked. Each run is in the report of only one pass.
	Booked []Run
	// Gone is true if nothing is left of the state, so that the object may be deleted.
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

// Last returns the newest booked run of what is desired, or nil if there is none.
func (r Report) Last(d Desired) *Run {
	for i := len(r.Runs) - 1; i >= 0; i-- {
		if r.Runs[i].same(d) && r.Runs[i].Booked {
			return &r.Runs[i]
		}
	}
	return nil
}

// Pass does the one thing that is due for the object, if any. It may be called at any time and as
// often as desired. An error names the object and the step. What was done before the error stays,
// and the next pass continues from there.
func (l *Launcher) Pass(ctx context.Context, o Object) (Report, error) {
	p, err := l.attempt(ctx, func() *pass { return l.passOver(o) }, nothingLearnt())
	return p.report, err
}

func (p *pass) run(ctx context.Context) error {
	d, err := p.deliberate(ctx)
	if err != nil {
		return p.wrap("gather", err)
	}
	if p.view != nil && needsLiveLists(d.Action) {
		return errUnproven
	}
	p.decide(d)
	switch d.Action {
	case Book:
		err = p.bookAll(ctx)
	case Start:
		err = p.start(ctx)
	case Repair:
		err = p.repair(ctx)
	case Cleanup:
		err = p.cleanup(ctx)
	case Release:
		err = p.release(ctx)
	case Wait:
		p.waits(ctx)
	}
	if err == nil {
		p.leaveQueue()
	}
	return p.wrap(string(p.report.Decision.Action), err)
}

func (p *pass) decide(d Decision) { p.report.Decision, p.report.After = d, d.After }

// postpone replaces the decision by a wait for other Jobs, and counts it.
func (p *pass) postpone(d Decision) {
	p.decide(d)
	p.metrics().Waited(p.id, d.Reason)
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

func (p *pass) chunks() chunks.API {
	return chunks.API{Secrets: p.Clients.Secrets, Leases: p.Clients.Leases}
}

func (p *pass) backups() backup.Store {
	return backup.Store{Secrets: p.Clients.Secrets, Now: p.Now}
}
