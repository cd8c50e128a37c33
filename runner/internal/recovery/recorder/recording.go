package recorder

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

const (
	// batchTime is the pause between two writes while changes keep coming. The first change after a
	// quiet time is written at once. docs/guarantees.md says that the journal is up to 250 ms late, which
	// has to cover this pause and one write.
	batchTime = 150 * time.Millisecond
	// The start of a create cuts that pause short: this many times in a row, and then so often a second.
	// A burst of thousands of creates is thus still written in batches.
	maxEarlyWrites       = 30
	earlyWritesPerSecond = 2
	// A receipt cuts the pause short too, because its object has no proof until it is stored. Each write has the whole
	// journal, so one with more entries than smallJournal gets fewer such writes, in proportion. Where there are
	// no receipts, the end of a create is its only proof, and gets as many writes.
	receiptWritesPerSecond = 20
	smallJournal           = 300
	// retryTime is the pause after a write has failed.
	retryTime = time.Second
	// The journal is written every pulseTime during the first pulseSpan of a create in a cluster. An object without a
	// receipt may count as the run's own only if it is no newer than the last write.
	pulseTime = time.Second
	pulseSpan = time.Minute
)

// recording keeps the journal up to date while a step runs, and never delays the step.
type recording struct {
	*Recorder
	copying sync.WaitGroup
	locked  bool            // the step has shown that it holds the lock
	copies  backend.Secrets // nil unless a copy of the state was begun
	written bool            // the journal may have this run

	fingerprints map[string]string // of the state before the step; nil unless a trigger may need them

	startWrites   *rate.Limiter // counts writes
	receiptWrites *rate.Limiter // counts their entries
	endWrites     *rate.Limiter // likewise

	mu sync.Mutex // guards the rest
	createTracker
	activity    activity
	run         journal.Run // without its entries
	calls       []string    // the call of each receipt in run, in the same order
	storedCalls []string    // those that the last successful write had
	wake        chan struct{}
	begun       chan struct{} // has a value if a create has started that no write has taken up
	accepted    chan struct{} // likewise for a receipt
	ended       chan struct{} // and for the end of a create that gets no receipt
}

func newRecording(r *Recorder) *recording {
	const entriesPerSecond = receiptWritesPerSecond * smallJournal
	return &recording{
		Recorder:      r,
		startWrites:   rate.NewLimiter(earlyWritesPerSecond, maxEarlyWrites),
		receiptWrites: rate.NewLimiter(entriesPerSecond, entriesPerSecond),
		endWrites:     rate.NewLimiter(entriesPerSecond, entriesPerSecond),
		activity:      activity{underWay: map[string]bool{}},
		createTracker: createTracker{index: map[string]int{}, ids: r.ids},
		run:           journal.Run{ID: tfstate.NewUUID(), Started: time.Now().UTC()},
		wake:          make(chan struct{}, 1),
		begun:         make(chan struct{}, 1),
		accepted:      make(chan struct{}, 1),
		ended:         make(chan struct{}, 1),
	}
}

// Record makes c keep the journal. Call end once c has run and been cleaned up after.
func (r *Recorder) Record(ctx context.Context, c *step.Command) (end func(step.Outcome, Ending)) {
	if r.ids == nil {
		r.ids = map[string]string{}
	}
	c.Watch = append(c.Watch, func(e runtime.Event, sofar *runtime.Output) {
		if e.EndsPlan() && !c.Quiet {
			r.WarnOfDoubted(sofar.Planned)
		}
		if e.Refreshes() {
			r.ids[e.Hook.Resource.Addr] = e.Hook.IDValue
		}
	})
	if r.Journal == nil && c.Name == step.Apply {
		r.WarnNoJournal(errors.New("this backend has no place for it: name one with --rescue-dir"))
	}
	writesState := c.Changes || c.Name == step.Refresh
	if r.Journal == nil || !writesState {
		return func(step.Outcome, Ending) {}
	}
	return newRecording(r).start(ctx, c)
}

func (r *recording) start(ctx context.Context, c *step.Command) (end func(step.Outcome, Ending)) {
	if c.Name == step.Apply {
		r.run.Lineage = r.lineage(ctx)
		r.run.Inputs = r.Root.Digest(r.run.ID)
		r.run.Files = r.Root.FilesDigest(r.run.ID)
		r.readTriggers(ctx, c)
		r.written = len(r.triggered) > 0 // so even a short run takes over the marks of earlier ones
	}
	for _, planned := range c.Planned {
		r.planChange(planned.Address, planned.Action)
	}
	r.activity.hasPlan = c.Planned != nil
	if c.Relay != nil {
		c.Relay.WatchSaves(r.seeSave)
	}
	r.writeSoon()
	requests, abandon := context.WithCancel(context.WithoutCancel(ctx))
	running, stop := context.WithCancel(requests)
	c.Watch = append(c.Watch, func(e runtime.Event, sofar *runtime.Output) { r.see(requests, e, sofar) })
	c.OwnLock = func(id string) { r.note(func() { r.run.Lock = id }) }
	collected := r.collectReceipts(ctx, c)
	var writing sync.WaitGroup
	writing.Go(func() { r.keepWriting(running, requests) })
	return func(o step.Outcome, ending Ending) {
		collected()
		// Give open requests time to end: a cancelled one could still arrive after the final write.
		ctx, cancel := timeout.AfterStep(ctx, r.Steps.Stop)
		defer cancel()
		context.AfterFunc(ctx, abandon)
		stop()
		writing.Wait()
		r.copying.Wait()
		r.finish(ctx, o, ending)
	}
}

// lineage returns the lineage of the state, or "" if it has none yet or cannot be read.
func (r *Recorder) lineage(ctx context.Context) string {
	ctx, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
	defer cancel()
	header, err := r.Backend.Peek(ctx)
	if errors.Is(err, errors.ErrUnsupported) {
		state, _, _ := r.Steps.Runtime.PullState(ctx)
		header = tfstate.ReadHeader(bytes.NewReader(state))
	}
	return header.Lineage
}

func (r *recording) see(ctx context.Context, e runtime.Event, sofar *runtime.Output) {
	if secrets, ok := r.Backend.(backend.Secrets); ok && !r.locked && e.HoldsLock() {
		r.locked = true
		if backend.CanChunk(sofar.Tofu, sofar.Version) {
			r.copies = secrets
			r.copying.Go(func() {
				taken := r.TakeCopy(ctx, secrets)
				r.note(func() { r.run.Copy = taken })
			})
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seeTrigger(e)
	isChange := e.ChangesResource() || e.Provisions()
	switch {
	case e.EndsPlan(): // record the planned creates now, in case a kill prevents a later write
		for _, c := range sofar.Planned {
			r.planChange(c.Resource.Addr, c.Action)
		}
		r.writeSoon()
	case step.ActionTaints(e):
		r.keepTaint(e.Invocation.Resource)
		r.writeSoon()
	case isChange && (len(r.index) > 0 || e.Hook.Action == plan.Create):
		r.change(e, r.Steps.CutOff(e))
		r.run.Busy = true
		if e.Starts() && isRealCreate(e) {
			signal(r.begun)
		}
		if e.Completes() && isRealCreate(e) && !r.getsReceipt(e.Hook.Resource.Addr) {
			signal(r.ended)
		}
		r.writeSoon()
	}
	if r.activity.see(e) {
		r.expectCreate()
	}
}

// seeSave is for [step.Relay.WatchSaves].
func (r *recording) seeSave(waiting bool, err error) {
	if err != nil {
		r.savesEach.Store(false)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.activity.saving = waiting
	r.expectCreate()
}

// expectCreate keeps the journal busy for another rest, if a create may follow what has just happened.
func (r *recording) expectCreate() {
	if r.hasCreatesToBegin() {
		r.run.Busy = true
		r.writeSoon()
	}
}

func (r *recording) hasCreatesToBegin() bool {
	return r.activity.applying && slices.ContainsFunc(r.entries, func(e journal.Entry) bool { return !e.Begun() })
}

// isRealCreate reports whether a kill during a change may leave an object that the state lacks.
func isRealCreate(e runtime.Event) bool {
	return e.Hook.Action == plan.Create && !journal.Entry{Address: e.Hook.Resource.Addr}.StateOnly()
}

func (r *recording) note(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
	r.writeSoon()
}

func (r *recording) writeSoon() { signal(r.wake) }

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func drain(c <-chan struct{}) {
	select {
	case <-c:
	default:
	}
}

// keepWriting writes until running ends. It pauses only while the journal says that it is busy.
func (r *recording) keepWriting(running, requests context.Context) {
	var pulse <-chan time.Time
	var stored journal.Run // zero if the next write is due whatever it has
	for running.Err() == nil {
		select {
		case <-running.Done():
			return
		case <-r.wake:
		case <-pulse:
			stored = journal.Run{}
		}
		run, calls := r.takeChanges()
		if !run.Busy || !reflect.DeepEqual(run, stored) {
			pulse = nil
			if slices.ContainsFunc(run.Entries, needsPulse) {
				pulse = time.After(pulseTime)
			}
			if err := r.write(requests, run); err != nil {
				stored = journal.Run{} // the write may have arrived
				timeout.Sleep(running, retryTime)
				r.writeSoon()
				continue
			}
			stored = run
		}
		r.noteStored(calls)
		if run.Busy {
			r.rest(running, len(run.Entries))
			r.writeSoon()
		}
	}
}

func needsPulse(e journal.Entry) bool {
	return e.Status == journal.Started && !e.Failed && time.Since(e.Began) < pulseSpan && provider.CreatesAtOnce(address.Type(e.Address))
}

// takeChanges returns the run for the next write, and the calls of its receipts. The run is busy if anything has happened since the last one,
// or if a create may be about to begin.
func (r *recording) takeChanges() (journal.Run, []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	run := r.run
	run.Entries = slices.Clone(r.entries)
	run.Triggers = maps.Clone(run.Triggers)
	run.Busy = run.Busy || (r.activity.isBetweenChanges() && r.hasCreatesToBegin())
	run.SavesEach = r.savesEach.Load()
	r.run.Busy = false
	drain(r.begun) // this write has that news, so it must not end the next rest
	drain(r.accepted)
	drain(r.ended)
	return run, slices.Clone(r.calls)
}

// rest waits for [batchTime], or until a create starts or gets its proof. A dependent starts just after the end of another
// create, and its object could exist before the rest is over.
func (r *recording) rest(running context.Context, entries int) {
	over := time.After(batchTime)
	for {
		select {
		case <-running.Done():
			return
		case <-over:
			return
		case <-r.begun:
			if r.startWrites.Allow() {
				return
			}
		case <-r.accepted:
			if r.receiptWrites.AllowN(time.Now(), max(entries, smallJournal)) {
				return
			}
		case <-r.ended:
			if r.endWrites.AllowN(time.Now(), max(entries, smallJournal)) {
				return
			}
		}
	}
}

func (r *recording) write(ctx context.Context, run journal.Run) error {
	r.written = r.written || !run.Empty()
	if !r.written {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout.Request)
	defer cancel()
	run.LastWrite = time.Now().UTC()
	err := r.Journal.Update(ctx, func(j *journal.Journal) error { r.takeOver(j); j.Put(run); return nil })
	where := ""
	if err != nil {
		r.WarnNoJournal(err)
	} else if !run.Empty() {
		where = r.Journal.Store.String()
	}
	r.Steps.Report.Journaled(where)
	return err
}

// finish leaves in the journal only what the next run has to know.
func (r *recording) finish(ctx context.Context, o step.Outcome, ending Ending) {
	run := r.run
	saved := cmp.Or(ending.State.Saved, result.SavedNormally)
	stored := ending.Stored()
	run.Busy = false
	run.Torn = ending.Torn
	if o.Output != nil {
		run.Made = MadeBy(journal.Run{Entries: r.entries})
		run.Entries = leftOver(r.entries, o, stored, r.Steps.Stop.Cause() != nil)
	}
	if !slices.ContainsFunc(run.Entries, isTriggered) {
		run.Triggers = nil
	}
	if !slices.ContainsFunc(run.Entries, run.Searchable) {
		run.Made = nil
		run.Receipts = nil
	}
	if ending.ReleasedLock {
		header, _ := r.Backend.Peek(ctx) // without it, the next run only asks more
		run.Trusted = journal.StateVersion(header)
	}
	if saved != result.SavedLost && !o.Overtaken() && r.Saver.CanLoad(ending.State.Where) {
		run.Rescue = ending.State.Where
	}
	if o.Overtaken() { // the copy is older than the other run's work, or that run's own by now
		run.Copy = journal.Copy{}
	} else if r.copies != nil && stored {
		run.Copy = journal.Copy{}
		_ = r.copies.DropCopy(ctx) // the next run overwrites it
	}
	_ = r.write(ctx, run) // the next run compares what it finds with the state
}
