package runner

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

const stepForceUnlock = "force-unlock"

// staleLock is a lock that the run releases first: its ID was handed down, or an earlier run left
// it.
type staleLock struct {
	id    string
	other lock.Info // holder of the lock if it has another ID by now
}

func (s staleLock) is(holder *lock.Info) bool { return holder != nil && holder.ID == s.id }

// clearBeforeInit releases a handed-down lock on a state that does not exist. In this case init and
// force-unlock both fail at once, because opening a missing state locks it. See "A lock without a
// state" in spec/runner.md. If the state cannot be read, init will report why.
func (r *run) clearBeforeInit(ctx context.Context) error {
	if r.stale.id == "" || r.keeper == nil {
		return nil
	}
	looking, cancel := r.lookAhead(ctx)
	exists, err := r.keeper.HasState(looking)
	cancel()
	if exists || err != nil {
		return nil
	}
	if err := r.guardState(ctx, stepInit); err != nil {
		return err // only the first of several chunks is gone
	}
	if before, looked := r.judge(ctx); looked && before.Outcome == lock.Released {
		r.fence(ctx) // a run that was killed while it created the state may have left an empty Secret
	}
	releasing, cancel := r.lookAhead(ctx) // a busy server may have used up the first timeout
	defer cancel()
	unlock, err := r.keeper.Release(releasing, r.stale.id)
	if err != nil {
		return r.notReleased(fmt.Errorf("release lock %s of a state that does not exist: %w", r.stale.id, err))
	}
	r.setUnlock(unlock)
	return nil
}

// forceUnlock releases the handed-down lock right after init. It is not an error if the lock is
// free or has another holder by now. See "Force-unlock is tolerant, and careful" in spec/runner.md.
func (r *run) forceUnlock(ctx context.Context) error {
	id := r.stale.id
	if id == "" || r.report.Lock.ForceUnlock != nil {
		return nil
	}
	before, looked := r.judge(ctx)
	if r.stop.Cause() != nil {
		return interrupted(r.stop, stepForceUnlock, "not started")
	}
	if looked && before.Outcome != lock.Released {
		r.setUnlock(before)
		return nil
	}
	if looked && r.cluster == nil {
		return r.releaseByServer(ctx)
	}
	if looked {
		r.fence(ctx)
	}
	if r.stop.Cause() != nil {
		return interrupted(r.stop, stepForceUnlock, "not started")
	}
	if err := r.guardState(ctx, stepForceUnlock); err != nil {
		return err // a write of the dead holder arrived before the fence
	}
	r.notify("StepStarted", stepForceUnlock)
	err := r.releaseByRuntime(ctx, id)
	r.notifyEnd(stepForceUnlock, err)
	return err
}

// releaseByRuntime releases the lock with the runtime's force-unlock.
func (r *run) releaseByRuntime(ctx context.Context, id string) error {
	exit, text, err := r.rt.ForceUnlock(ctx, id)
	r.report.record(stepForceUnlock, exit, 1)
	switch {
	case r.stop.Cause() != nil && exit.Code != 0:
		return interrupted(r.stop, stepForceUnlock, "the step was interrupted")
	case err != nil:
		return &failure{kind: result.KindStep, reason: result.ReasonBackend, step: stepForceUnlock, err: err}
	}
	return r.afterUnlock(ctx, exit, text)
}

// releaseByServer releases the lock through the state server. Terraform's force-unlock does not
// send the ID to an http backend, so its success would prove nothing, and a server that checks IDs
// rejects it.
func (r *run) releaseByServer(ctx context.Context) error {
	ctx, cancel := r.lookAhead(ctx)
	defer cancel()
	unlock, err := r.keeper.Release(ctx, r.stale.id)
	if err != nil {
		return r.notReleased(err)
	}
	r.setUnlock(unlock)
	return nil
}

// notReleased returns the failure of a release by the runner itself.
func (r *run) notReleased(err error) error {
	if r.stop.Cause() != nil {
		return interrupted(r.stop, stepForceUnlock, "the release was interrupted")
	}
	f := &failure{kind: result.KindStep, reason: result.ReasonBackend, step: stepForceUnlock, err: err}
	switch {
	case apierrors.IsForbidden(err):
		f.reason = result.ReasonRBAC
	case r.local != nil && isDiskFull(err):
		f.err, f.reason = r.local.stateError(err), result.ReasonDisk
	}
	if where := r.report.inheritedState(); where != "" {
		f.err = fmt.Errorf("%w; %s", f.err, r.whereabouts(result.SavedLost, where))
	}
	return f
}

// judge returns what a force-unlock would find: Released means that the handed-down ID still holds
// the lock. It returns false if the lock cannot be looked at.
func (r *run) judge(ctx context.Context) (lock.Unlock, bool) {
	if r.keeper == nil {
		return lock.Unlock{}, false
	}
	ctx, cancel := r.lookAhead(ctx)
	defer cancel()
	holder, err := r.keeper.Holder(ctx)
	if err != nil {
		return lock.Unlock{}, false
	}
	return compare(holder, r.stale.id), true
}

// afterUnlock determines what the command did, by looking at the lock or else by its output.
func (r *run) afterUnlock(ctx context.Context, exit runtime.Exit, text string) error {
	switch after, looked := r.judge(ctx); {
	case looked && after.Outcome == lock.Released && exit.Code == 0:
		// The command reports success, but the same ID still holds the lock.
		r.setUnlock(lock.Unlock{Outcome: lock.Unsupported})
		return nil
	case looked && after.Outcome != lock.Released:
		if exit.Code == 0 && after.Outcome == lock.AlreadyUnlocked {
			after.Outcome = lock.Released
		}
		r.setUnlock(after)
		return nil
	}
	if unlock, known := lock.ClassifyUnlock(exit.Code, text); known {
		r.setUnlock(unlock)
		return nil
	}
	r.console.Print(strings.TrimSpace(text))
	return r.stepFailure(stepForceUnlock, exit, runtime.TextOutput(text))
}

// correctUnlock corrects the outcome if a server refused to release the very lock that it now
// reports as held. Terraform sends no ID to an http backend, so the server could not tell whose
// lock it was.
func (r *run) correctUnlock() {
	u := r.report.Lock.ForceUnlock
	if u != nil && u.Outcome == result.OutcomeHeldByOther && u.ID == r.report.Lock.ID {
		r.stale.other = lock.Info{}
		r.setUnlock(lock.Unlock{Outcome: lock.Unsupported})
	}
}

func (r *run) setUnlock(u lock.Unlock) {
	r.report.update(func(res *result.Result) {
		res.Lock.ForceUnlock = &result.ForceUnlock{ID: r.stale.id, Outcome: result.Outcome(u.Outcome)}
	})
	log := r.log.With("id", r.stale.id, "outcome", string(u.Outcome))
	switch u.Outcome {
	case lock.HeldByOther:
		r.stale.other = u.Holder
		r.report.setHolder(&u.Holder)
		log.Warn("somebody else holds the lock, under another ID than --force-unlock: left alone", "holder", u.Holder.String())
	case lock.Unsupported:
		log.Warn("this backend cannot release a lock by its ID")
	default:
		log.Info("force-unlock")
	}
	r.report.save()
}
