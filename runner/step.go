package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"github.com/captf/captf-runner/runner/internal/integrity"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// step is a command of the runtime.
type step struct {
	name    string
	args    func(runtime.Args) []string
	accepts []int         // accepted exit codes in addition to 0
	locks   bool          // it takes the lock, and can wait for it
	changes bool          // it changes real resources
	planned []plan.Change // all of its changes, if they are known before it runs
}

// mayLock reports whether the step may take the lock. An init does if there is no state.
func (s step) mayLock() bool { return s.locks || s.name == stepInit }

const stepRefresh = "apply-refresh-only"

// succeeded reports whether the step has done its job.
func (s step) succeeded(exit runtime.Exit, output *runtime.Output) bool {
	if s.name == stepRefresh && exit.Code == 1 && output.NothingToRefresh() {
		return true
	}
	return (exit.Code == 0 || slices.Contains(s.accepts, exit.Code)) && !output.Broke()
}

// done is the outcome of a step that succeeded.
type done struct {
	code   int
	output *runtime.Output
}

// step runs a step until it succeeds, fails, or the lock timeout is used up. However many attempts
// it takes, there is only one event for its start and one for its end.
func (r *run) step(ctx context.Context, s step) (done, error) {
	pauses := lockPauses()
	for attempt := 1; ; attempt++ {
		if err := r.mayStart(ctx, s, attempt); err != nil {
			return done{}, err
		}
		exit, output, err := r.try(ctx, s)
		if err != nil {
			f := r.notStarted(s.name, err)
			r.notifyEnd(s.name, f)
			return done{}, f
		}
		r.report.record(s.name, exit, attempt)
		if s.succeeded(exit, output) {
			r.ended(exit, output)
			r.notifyEnd(s.name, nil)
			r.warnOfSize(ctx, output)
			return done{code: exit.Code, output: output}, nil
		}
		f := r.stepFailure(s.name, exit, output)
		r.local.blame(f)
		locked := f.reason == result.ReasonLocked
		if locked {
			if f = r.waitToRetry(ctx, s.name, pauses.NextBackOff(), output); f == nil {
				continue
			}
		}
		r.notifyEnd(s.name, f)
		if !locked {
			r.afterFailure(ctx, s, f, exit, output)
		}
		return done{}, f
	}
}

// mayStart waits until the process of the step may be started.
func (r *run) mayStart(ctx context.Context, s step, attempt int) (err error) {
	if r.stop.Cause() != nil {
		err = interrupted(r.stop, s.name, "not started")
	} else if s.locks || attempt > 1 {
		err = r.awaitLock(ctx, s.name)
	}
	if err == nil {
		err = r.guardState(ctx, s.name)
	}
	switch {
	case attempt > 1 && err != nil:
		r.notifyEnd(s.name, err)
	case attempt == 1 && err == nil:
		r.notify("StepStarted", s.name)
	}
	return err
}

// notStarted returns the failure of a step whose process could not be started. If nothing has run
// before, this may be the fault of the image; later the machine lacks some resource.
func (r *run) notStarted(step string, err error) *failure {
	f := &failure{kind: result.KindStep, reason: result.ReasonBackend, step: step, err: fmt.Errorf("%w: %s", err, orMoreFiles(err, "try again"))}
	if len(r.report.Steps) == 0 && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOEXEC)) {
		f.kind, f.reason, f.err = result.KindImageLayout, result.ReasonConfig, err
	}
	return f
}

// waitToRetry waits before another attempt of a step that did not get the lock. A runtime or
// backend that ignores -lock-timeout fails at once, and so does init if it has to create the first
// state.
func (r *run) waitToRetry(ctx context.Context, name string, pause time.Duration, output *runtime.Output) *failure {
	looking, cancel := r.lookAhead(ctx)
	r.lookAtLock(looking, output)
	cancel()
	r.correctUnlock()
	left := r.budget.left()
	if left < time.Second {
		f := r.lockedFailure(name)
		if r.report.holder().ID == "" { // otherwise the runtime's text may name itself as the holder
			f.tail = output.Tail()
		}
		return f
	}
	start := time.Now()
	r.sleep(ctx, min(pause, left))
	r.waited(time.Since(start))
	return nil
}

// try runs the process of the step once.
func (r *run) try(ctx context.Context, s step) (runtime.Exit, *runtime.Output, error) {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	r.child.begin()
	r.local.forgetFault()
	out, end := r.watch(ctx, s, giveUp)
	rt := r.rt
	if s.name == stepInit {
		rt = rt.ForInit()
	}
	exit, output, err := rt.Run(ctx, s.args(r.args()), out)
	r.child.gaveUp = context.Cause(ctx)
	end()
	r.waited(out.lockWait())
	if v := output.Version; v != "" {
		r.report.update(func(res *result.Result) { res.Runtime.Version = v })
	}
	if err != nil || exit.Code != 0 {
		out.show(output)
	}
	return exit, output, err
}

// watch starts everything that runs alongside a step and depends on its output, until end is
// called.
func (r *run) watch(ctx context.Context, s step, giveUp context.CancelCauseFunc) (out *sink, end func()) {
	listing := r.newLister(ctx, s)
	out = &sink{
		console: r.console, progress: &progress{planned: len(s.planned)},
		locked: r.observeLock, planned: listing.list, journal: r.report.journal,
		hold: s.name == stepInit && r.opts.Local,
	}
	overdue := &overdueWait{
		log: r.log, out: out, giveUp: giveUp, work: runtime.WorkSoFar, holder: r.seeHolder, since: r.child.start,
	}
	limit := r.budget.left() + pollingStep
	out.opening = func() { overdue.begin(ctx, limit) }
	endTelling := r.tell(out.progress)
	return out, func() {
		endTelling()
		listing.end()
		r.child.observing.Wait()
		r.report.saver.settle()
	}
}

// args returns the arguments for every step, with what is left of the lock timeout.
func (r *run) args() runtime.Args {
	return runtime.Args{
		LockTimeout: r.budget.left(), BackendConfig: r.backend.args, Parallelism: r.opts.Parallelism,
		Targets: r.opts.Scope.Targets, Replace: r.opts.Scope.Replace, SkipRefresh: r.opts.Scope.SkipRefresh,
	}
}

// ended updates the result after a step that succeeded.
func (r *run) ended(exit runtime.Exit, output *runtime.Output) {
	r.report.setUnsaved(unsaved(exit, output))
	r.report.update(func(res *result.Result) {
		// Keep the holder that the force-unlock found instead of the handed-down ID.
		setHolder(res.Lock, r.stale.other)
	})
	r.child.lock = ""
}

// afterFailure takes care of what a failed step left behind: its state, its lock, and what it may
// have changed.
func (r *run) afterFailure(ctx context.Context, s step, f *failure, exit runtime.Exit, output *runtime.Output) {
	r.report.setUnsaved(unsaved(exit, output))
	looking, cancel := r.look(ctx)
	r.lookAtLock(looking, output)
	cancel()
	r.child.fail(s, f, exit, output)
	// A state that is to be rescued is pushed under a new lock, and compared with what is stored.
	if err := r.reopen(ctx); errors.Is(err, integrity.ErrDamaged) {
		defer f.addDamage(err)
	}
	if f.step != stepStatePush { // the state of a restore is still in the backup
		safe := r.rescue(ctx, f, output)
		if !cameToEnd(exit, output) {
			r.findSaved(ctx, s, output, safe)
		}
	}
	switch {
	case f.reason == result.ReasonLockLost:
		r.report.update(func(res *result.Result) { res.State = &result.State{Saved: result.SavedNormally} })
	case r.child.lock == "" || r.report.holder().ID != r.child.lock:
		r.report.setHolder(nil) // the lock belongs to another run, which does not matter here
	}
	r.tellLeftLock(ctx, f.step)
}
