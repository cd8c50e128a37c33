package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/captf/captf-runner/runner/internal/integrity"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

const stepStateReplace = "state-replace"

// makeRestorable runs before the init of a restore. It refuses a backup that the runtime cannot
// store. The runner writes the backup itself if no push could: even a forced one opens the present
// state, and none reads an encrypted file.
func (r *run) makeRestorable(ctx context.Context) error {
	if r.opts.Op != naming.Restore || r.cluster == nil {
		return nil
	}
	defer debug.FreeOSMemory() // the runtime needs the memory more
	plain, err := os.ReadFile(restoreFile(r.work))
	if err != nil {
		return workdirError(err)
	}
	_, err = state.ReadJSON(bytes.NewReader(plain))
	r.cluster.noPush = errors.Is(err, state.Encrypted)
	backup := compress(plain)
	if len(backup) > state.ChunkSize && !canChunk(ctx, r.rt) {
		return stateFailure(stepStatePush, fmt.Errorf("the backup has %d bytes when compressed, but %w: nothing was changed; "+
			"use Terraform 1.6 or later or another backend, or make the state smaller", len(backup), errOneSecret))
	}
	switch err := r.guardState(ctx, stepInit); {
	case errors.Is(err, integrity.ErrDamaged), errors.Is(err, errOneSecret):
	case err != nil || !r.cluster.noPush:
		return err
	}
	if !r.stale.is(r.seeHolder(ctx)) {
		if err := r.awaitLockOrFail(ctx, stepStateReplace); err != nil {
			return err
		}
	}
	r.notify("StepStarted", stepStateReplace)
	err = r.replaceState(ctx, backup)
	r.notifyEnd(stepStateReplace, err)
	switch {
	case err == nil:
		return nil
	case r.stop.Cause() != nil:
		return interrupted(r.stop, stepStateReplace, "the step was interrupted")
	}
	return stateFailure(stepStateReplace, fmt.Errorf("%w: run the restore again", err))
}

// replaceState overwrites the state under a lock of the runner's own. If that fails, a state that a
// dead holder's lock protected stays locked.
func (r *run) replaceState(ctx context.Context, backup []byte) error {
	ctx, cancel := r.stop.Context(ctx)
	defer cancel()
	before, looked := r.judge(ctx)
	inherited := looked && before.Outcome == lock.Released
	own, err := r.cluster.acquire(ctx, r.stale.id)
	if err != nil {
		return err
	}
	r.child.lock = own.ID
	r.report.setHolder(&own)
	r.report.save()
	if inherited {
		r.setUnlock(before)
	}
	kept, err := r.cluster.state.Replace(ctx, backup)
	if len(kept) > 0 {
		r.log.Warn("the Secrets that this restore replaces are kept aside", "secrets", kept)
	}
	if err != nil && inherited {
		return err
	}
	if inherited {
		r.fence(ctx) // a chunk that was right already has kept its version
	}
	releasing, cancel := r.look(ctx)
	defer cancel()
	if _, held := r.cluster.Release(releasing, own.ID); held != nil {
		return errors.Join(err, held)
	}
	r.child.lock = ""
	r.report.setHolder(nil)
	return err
}

// acquire takes the lock for a restore, from the holder with the ID dead if that still has it.
func (c *cluster) acquire(ctx context.Context, dead string) (lock.Info, error) {
	host, err := os.Hostname() // by which a launcher tells whether the holder is alive
	if err != nil {
		return lock.Info{}, err
	}
	now := time.Now().UTC()
	info := lock.Info{
		ID: newLineage(), Operation: stepStateReplace, Who: "captf-runner@" + host, Created: now, CreatedText: now.Format(time.RFC3339Nano),
	}
	claim := lock.Claim{Name: c.lease(), Labels: naming.BackendSelector(c.suffix, c.labels), Info: info, Stale: dead}
	return info, lock.Acquire(ctx, c.client.Leases(c.client.Namespace()), claim)
}
