package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cenkalti/backoff/v4"

	"github.com/captf/captf-runner/runner/internal/integrity"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// errRefused means that the backend refused a push because it has a newer state.
var errRefused = errors.New("the backend has a different or newer state")

// refused matches the messages of such a push. It is never repeated with -force.
var refused = pattern(`cannot (import|overwrite)|over (newer|unrelated|existing) state|HTTP error: 409`)

// errUnreadable means that this runtime cannot read the pushed state. Repeating the push with it is
// pointless.
var errUnreadable = errors.New("this runtime cannot read that state")

var unreadable = pattern(`(Failed to read|Error reading) source state|Unsupported state file format`)

// hopeless matches the messages of a push that repeating cannot fix, for example because the state
// is too large.
var hopeless = pattern(`Too long: (must have at most|may not be more than)|Request entity too large|HTTP error: 4(0[0-7]|1\d|2[0-24-8])`)

// errForbidden means that the right to write is missing. An API server that has just started
// reports this for some seconds, until it has read the roles.
var errForbidden = errors.New("forbidden")

// forbiddenTime is how long a forbidden push is repeated.
const forbiddenTime = 10 * time.Second

// pushError returns the error for the message of a failed push. It is permanent if another attempt
// is pointless.
func pushError(text string) error {
	err := errors.New(result.Tail(text))
	switch text = strings.Join(strings.Fields(text), " "); { // the text may be wrapped
	case refused().MatchString(text):
		return backoff.Permanent(fmt.Errorf("%w: %w", errRefused, err))
	case unreadable().MatchString(text):
		return backoff.Permanent(fmt.Errorf("%w: %w", errUnreadable, err))
	case hopeless().MatchString(text):
		return backoff.Permanent(err)
	case strings.Contains(text, "is forbidden: "):
		return fmt.Errorf("%w: %w", errForbidden, err)
	}
	return err
}

// pushNotStarted returns the error for a push whose process could not be started. It is permanent
// if another attempt is pointless.
func pushNotStarted(err error) error {
	if errors.Is(err, syscall.EMFILE) { // waiting does not help
		return backoff.Permanent(fmt.Errorf("%w: %s", err, orMoreFiles(err, "")))
	}
	return err
}

const stepStatePush = "state-push"

// pushWait is how long a single push waits for the lock. The lock may be the run's own, which could
// not be released before this push; the next attempt then releases it.
const pushWait = 15 * time.Second

// push pushes a state under the lock and without -force, and repeats that with exponential backoff.
func (r *run) push(ctx context.Context, state unsavedState) error {
	ctx, cancel := r.within(ctx, max(r.opts.LockTimeout, minPush), pushShare)
	defer cancel()
	stop := runtime.NewStop(min(maxPress, time.Duration(pressShare*float64(r.opts.StopTimeout))))
	end := context.AfterFunc(ctx, func() { stop.Request(context.Cause(ctx)) })
	defer end()
	p := &pusher{once: func(attempt int) error { return r.pushOnce(ctx, stop, state, attempt) }, fault: r.local.stateFault}
	r.notify("StepStarted", stepStatePush)
	pauses := backoff.WithContext(pausesFrom(time.Second, 15*time.Second), ctx)
	err := backoff.RetryNotify(p.try, pauses, func(err error, pause time.Duration) {
		r.log.Warn("the state could not be pushed: trying again", "in", pause.Round(time.Second), "error", err)
	})
	err = outOfTime(ctx, err, p.last)
	r.notifyEnd(stepStatePush, err)
	return err
}

// pusher is the common state of the attempts of a push.
type pusher struct {
	once      func(attempt int) error
	fault     func() error // returns an error of the disk that the state goes to
	attempts  int
	forbidden time.Time // time of the first forbidden attempt
	last      error
}

// try pushes once. The error is permanent if another attempt is pointless.
func (p *pusher) try() error {
	p.attempts++
	if p.last = p.once(p.attempts); p.last == nil {
		return nil
	}
	if fault := p.fault(); fault != nil {
		p.last = fault
		return backoff.Permanent(fault) // a person has to fix this
	}
	if !errors.Is(p.last, errForbidden) {
		return p.last
	}
	if p.forbidden.IsZero() {
		p.forbidden = time.Now()
	}
	if time.Since(p.forbidden) > forbiddenTime {
		return backoff.Permanent(p.last)
	}
	return p.last
}

func (r *run) pushOnce(ctx context.Context, stop *runtime.Stop, state unsavedState, attempt int) error {
	// The push needs the lock, and its backend may only be reachable again now.
	switch err := r.reopen(ctx); {
	case errors.Is(err, integrity.ErrDamaged), errors.Is(err, integrity.ErrMislabelled):
		return backoff.Permanent(err)
	case err != nil:
		return err
	}
	deadline, _ := ctx.Deadline()
	wait := min(max(time.Until(deadline)/2, 0), pushWait)
	if r.local.diskFault() != nil {
		wait = 0 // no lock can be released on that disk
	}
	args := runtime.Args{LockTimeout: wait}.StatePush("-", false)
	// Not with ctx: stop ends the process more gently.
	exit, output, err := r.rt.WithStop(stop).RunInput(context.Background(), args, bytes.NewReader(state.bytes), runtime.Discard)
	if err != nil {
		return pushNotStarted(err)
	}
	r.report.record(stepStatePush, exit, attempt)
	if exit.Code == 0 {
		return nil
	}
	if runtime.Classify(exit, output, false) == runtime.FailureLockLost {
		r.log.Warn("somebody released the lock during the push, but the state was saved")
		return nil
	}
	err = pushError(r.redact.String(output.Tail()))
	if errors.Is(err, errRefused) && sameContent(r.pullState(ctx), state.bytes) {
		r.log.Info("the backend rejected the state because it already has the same resources and outputs")
		return nil
	}
	return err
}

// sameContent reports whether two states have the same resources and outputs. The serials may
// differ, because a pushed state gets a new one, and so may the lineages if one state had none.
func sameContent(one, other []byte) bool {
	var a, b struct {
		Resources []any
		Outputs   map[string]any
	}
	return json.Unmarshal(one, &a) == nil && json.Unmarshal(other, &b) == nil && len(a.Resources) > 0 && reflect.DeepEqual(a, b)
}

// pushKept pushes the states that earlier runs in this working directory could not save, before
// anything is built on an older one. It leaves a state where it is if the backend refuses it,
// because it has a newer or a different one, or if the file is incomplete.
func (r *run) pushKept(ctx context.Context) error {
	kept, inherited, err := r.keptStates()
	if err != nil {
		return err
	}
	for _, path := range kept {
		if err := r.pushFile(ctx, path); err != nil {
			return err
		}
		if path == inherited {
			r.report.forgetInherited()
		}
	}
	return nil
}

// pushFile handles one of these states. An error means that it still has to be pushed.
func (r *run) pushFile(ctx context.Context, path string) error {
	if err := r.checkPlace(path); err != nil {
		return err
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return workdirError(err)
	}
	state, ok := newUnsavedState(data)
	if !ok {
		r.log.Warn("the state that an earlier run could not save is incomplete, and lost: "+
			"check the file for what that run created, then remove it", "file", path)
		return nil
	}
	switch err := r.pushWhenFree(ctx, state); {
	case err == nil:
		r.log.Info("pushed the state that an earlier run could not save", "file", path)
		if err := os.Remove(path); err != nil {
			return workdirError(err)
		}
		_ = os.Remove(placeNote(path))
		return nil
	case errors.Is(err, errRefused):
		r.log.Warn("the backend rejected the state that an earlier run could not save: the file is left as it is", "file", path, "error", err)
		return nil
	case r.stop.Cause() != nil:
		return interrupted(r.stop, stepStatePush, "the step was interrupted")
	default:
		return r.stillUnsaved(path, state, err)
	}
}

// pushWhenFree waits for the lock before pushing, because a push that fails says less about the
// holder.
func (r *run) pushWhenFree(ctx context.Context, state unsavedState) error {
	if err := r.awaitLockOrFail(ctx, stepStatePush); err != nil {
		return err
	}
	return r.push(ctx, state)
}

// stillUnsaved returns the failure of a run that could not push the state of an earlier one. The
// result still says where that state is and, if that is the reason, who holds the lock.
func (r *run) stillUnsaved(path string, state unsavedState, err error) *failure {
	f := &failure{kind: result.KindStep, reason: result.ReasonStateWrite, step: stepStatePush, err: err}
	if isDiskFull(err) {
		f.reason = result.ReasonDisk
	}
	errors.As(err, &f) // set by the wait for the lock
	wayOut := r.whereabouts(result.SavedLost, path)
	if errors.Is(err, errUnreadable) {
		wayOut = "run again with the runtime that wrote " + path + ", or check it for what that run created, then move it out of " + filepath.Dir(path)
	}
	f.err = fmt.Errorf("the state that an earlier run could not save cannot be pushed now either: %w; %s", f.err, wayOut)
	if r.report.State == nil {
		r.report.update(func(res *result.Result) {
			res.State = &result.State{Saved: result.SavedLost, Serial: &state.serial, Lineage: state.lineage, Where: path}
		})
	}
	return f
}

// keptStates returns the files of all states that earlier runs could not save and that this run has
// to push. The inherited one, from an earlier result, is among them.
func (r *run) keptStates() (kept []string, inherited string, err error) {
	for _, w := range r.workspaces() {
		found, err := w.keptStates()
		if err != nil {
			return nil, "", err
		}
		kept = append(kept, found...)
	}
	inherited = r.report.inheritedState()
	if inherited != "" && !slices.Contains(kept, inherited) {
		kept = append(kept, inherited)
	}
	return kept, inherited, nil
}

// forgetInherited removes the state of an earlier run from the result, because it has been handled.
func (rp *report) forgetInherited() {
	rp.update(func(res *result.Result) { res.State = nil })
}
