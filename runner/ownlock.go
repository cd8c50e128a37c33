package runner

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/integrity"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// observeLock finds out the ID of the lock that the child has just taken, which no runtime prints.
// It is called at the first line that only a child with the lock prints, so the current holder of
// the lock is the child.
func (r *run) observeLock() {
	r.child.lockedAt = time.Now()
	if r.keeper == nil {
		return
	}
	r.child.observing.Go(func() { r.findOwnLock(context.Background()) })
}

// findOwnLock records the ID of the child's lock.
func (r *run) findOwnLock(ctx context.Context) {
	ctx, cancel := r.look(ctx)
	defer cancel()
	holder, err := r.keeper.Holder(ctx)
	if err != nil || !r.child.holds(holder) {
		return
	}
	r.report.update(func(res *result.Result) {
		r.child.lock = holder.ID
		setHolder(res.Lock, *holder)
	})
	r.report.save()
}

// lookForLeftLock looks for the lock of a child that has ended without releasing it, if the earlier
// look failed. The rights or the network may have failed just after the lock was taken, and may be
// back.
func (r *run) lookForLeftLock(ctx context.Context) {
	if r.keeper != nil && r.child.leftUnseen() {
		r.findOwnLock(ctx)
	}
}

// holdsOwnLock reports whether the child's lock is still held.
func (r *run) holdsOwnLock() bool {
	return r.child.lock != "" && !r.report.Lock.Released && r.report.holder().ID == r.child.lock
}

// reopen prepares the state for the next command after a child has failed, and returns an error if
// no runtime may open it. Once no process of the child is left, it releases the child's lock,
// unless the state is damaged: then only that lock keeps a runtime from erasing it.
func (r *run) reopen(ctx context.Context) error {
	r.lookForLeftLock(ctx)
	left := r.keeper != nil && r.child.gone && r.holdsOwnLock()
	if left {
		r.fenceOwn(ctx)
	}
	checking, cancel := r.within(ctx, pullTime, lookShare)
	defer cancel()
	err := r.cluster.check(checking, r.child.left)
	if left && !errors.Is(err, integrity.ErrDamaged) {
		r.releaseOwnLock(ctx)
	}
	return err
}

// releaseOwnLock releases the lock that a child left behind because it was killed or could not
// reach the lock.
func (r *run) releaseOwnLock(ctx context.Context) {
	ctx, cancel := r.look(ctx)
	defer cancel()
	unlock, err := r.keeper.Release(ctx, r.child.lock)
	switch {
	case err != nil:
		next := "give its ID to the next run with --force-unlock"
		if r.opts.Local {
			next = "the next run of this module releases it"
		}
		r.log.Warn("the lock left by this run's own child could not be released: "+next, "id", r.child.lock, "error", err)
	case unlock.Outcome == lock.Released:
		r.log.Info("released the lock left by this run's own child", "id", r.child.lock)
		r.report.update(func(res *result.Result) { res.Lock.Released = true })
	}
}

// tellLeftLock reports that a lock may still be held whose ID is not known, because the child did
// not release it. If this host has taken a lock since then, it is probably that one, but not
// certainly, so it is not released. An init takes a lock only if there is no state, so it is
// reported only if a lock is seen.
func (r *run) tellLeftLock(ctx context.Context, step string) {
	if !r.child.mayHaveLeft() || r.report.State != nil && r.report.State.Saved == result.SavedPushed {
		return
	}
	err := errNoLook
	if r.keeper != nil {
		var holder *lock.Info
		ctx, cancel := r.look(ctx)
		defer cancel()
		if holder, err = r.keeper.Holder(ctx); err == nil && !r.child.mayHold(holder, step) {
			return
		}
		r.report.setHolder(holder)
	}
	if err != nil && step == stepInit {
		return
	}
	r.log.Warn("the lock of this run may still be held, under an unknown ID: a lock taken by this host since then is that one",
		"since", r.child.start.UTC().Format(time.RFC3339), "error", err)
	r.report.update(func(res *result.Result) { res.Lock.MaybeHeld = true })
}

// adoptEarlierLock releases the lock that an earlier container of the same pod left, as if its ID
// had been handed down. The runner is PID 1, so all processes of that container are gone. The host
// name must be that of a pod of this Job, because with hostNetwork or a chosen host name others
// could have the same. A restarted container still gets the lock ID that was handed down to the
// first one, but that one has released the lock already and then taken its own.
func (r *run) adoptEarlierLock(ctx context.Context) {
	if os.Getpid() != 1 || !podOfJob(r.opts.JobName) {
		return
	}
	holder := r.seeHolder(ctx)
	if holder == nil || !onThisHost(holder) {
		return
	}
	r.log.Warn("an earlier container of this pod left the state locked: releasing its lock first", "holder", holder.String())
	r.stale.id = holder.ID
}

// podOfJob reports whether this host is a pod of the Job: the Job's name, a hyphen and five
// characters.
func podOfJob(job string) bool {
	host, err := os.Hostname()
	suffix, ok := strings.CutPrefix(host, job+"-")
	return err == nil && job != "" && ok && len(suffix) == 5
}

// onThisHost reports whether the lock was taken in this pod, according to its host name.
func onThisHost(holder *lock.Info) bool {
	host, err := os.Hostname()
	return err == nil && host != "" && holder.Host() == host
}
