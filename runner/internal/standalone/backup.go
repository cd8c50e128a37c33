package standalone

import (
	"context"
	"errors"
	"time"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// backupTime is the time limit for one backup, which may consist of 32 Secrets.
const backupTime = 2 * time.Minute

// backUpBefore backs up the state before the run writes it, unless that is done already or the run only reads.
func (j *Job) backUpBefore(ctx context.Context) {
	if !j.owesBackup {
		return
	}
	j.owesBackup = false
	ctx, stopped := j.steps.Stop.Context(ctx)
	defer stopped()
	ctx, cancel := context.WithTimeout(ctx, backupTime)
	defer cancel()
	found, err := j.location.Cluster.ReadState(ctx, j.location.Stack.Object)
	if err == nil {
		_, err = j.take(ctx, found)
	}
	j.warnOfBackup(err)
}

// BackUp backs up the state that the run has left, and prunes the old backups. Call it before [Job.Leave], while no
// other run can write the state.
func (j *Job) BackUp(ctx context.Context, op *operation.Operation, succeeded bool) {
	if j.touched && !succeeded {
		left, err := j.readLock(ctx, timeout.AfterStep)
		j.touched = err != nil || left.Version() != j.lockVersion
	}
	if !j.touched || op.Op == naming.Plan {
		return
	}
	ctx, cancel := timeout.Share(ctx, j.steps.Stop, backupTime, timeout.RequestShare)
	defer cancel()
	left, err := j.location.Cluster.ReadState(ctx, j.location.Stack.Object)
	if err != nil {
		j.warnOfBackup(err)
		return
	}
	_, err = j.location.Cluster.Copies().AfterRun(ctx, left, copies.Run{Op: op.Op, Succeeded: succeeded}, func() error {
		set, err := j.take(ctx, left)
		hasDestroyedAll := op.Op == naming.Destroy && succeeded && !j.run.Scope.Targeted()
		if err != nil || !hasDestroyedAll {
			return err
		}
		return j.markEmpty(ctx, left, set, op)
	})
	j.warnOfBackup(err)
}

// take makes a backup of a state. It does nothing if the state does not exist, or is in the root module's own backend.
func (j *Job) take(ctx context.Context, from copies.State) (copies.Set, error) {
	set, _, err := j.location.Cluster.Copies().Take(ctx, from)
	if errors.Is(err, state.NotFound) || errors.Is(err, state.Elsewhere) {
		return set, nil
	}
	return set, err
}

// markEmpty records on the backup of an encrypted state that it has no resources, which only the runtime can see.
// Without the mark, the stack would count as lost once its Secret is deleted.
func (j *Job) markEmpty(ctx context.Context, left copies.State, set copies.Set, op *operation.Operation) error {
	if _, err := left.Source.Read(); !errors.Is(err, state.Encrypted) {
		return nil
	}
	plain, err := op.Recovery.Pull(ctx)
	isSameState := plain.Serial == set.Serial && plain.Lineage == set.Lineage
	if err != nil || !isSameState || !plain.Empty {
		return err
	}
	return j.location.Cluster.Copies().MarkEmpty(ctx, set)
}

func (j *Job) warnOfBackup(err error) {
	if err != nil {
		j.steps.Console.Warn("the state could not be backed up", "error", err)
	}
}

func (j *Job) readLock(ctx context.Context, bound timeout.Bound) (lock.Lock, error) {
	ctx, cancel := bound(ctx, j.steps.Stop)
	defer cancel()
	return j.location.Cluster.Lock(ctx)
}
