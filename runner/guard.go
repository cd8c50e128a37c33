package runner

import (
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/runner/internal/integrity"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
	"github.com/captf/captf-runner/runner/state"
)

// errOneSecret means that a state is too large for the runtime of this run.
var errOneSecret = errors.New("this runtime keeps a state in one Secret of 1 MiB")

// guardState returns an error unless the runtime may open the state for this step. While a live
// holder has the lock, damage may be a write that is under way, so it waits for that holder.
func (r *run) guardState(ctx context.Context, step string) error {
	if r.cluster == nil {
		return nil
	}
	ctx, cancel := r.stop.Context(ctx)
	defer cancel()
	for {
		scan, writer, err := r.cluster.inspect(ctx, r.stale.is)
		switch {
		case err != nil:
			return unchecked(r.stop, step, err)
		case writer != nil:
			r.log.Info("waiting for the lock, whose holder may be writing the state", "step", step, "holder", writer.String())
			if err := r.awaitHolder(ctx, step, writer); err != nil {
				return err
			}
			continue
		}
		if err = scan.Verdict(); err == nil && scan.Used > 1 && !canChunk(ctx, r.rt) {
			err = fmt.Errorf("the state is in Secret %s/%s and %d more, but %w: use Terraform 1.6 or later, or restore a smaller backup",
				r.cluster.client.Namespace(), naming.StateSecret(r.cluster.suffix, 0), scan.Used-1, errOneSecret)
		}
		if err == nil {
			return nil
		}
		if holder := r.seeHolder(ctx); r.stale.is(holder) {
			r.report.setHolder(holder)
			err = fmt.Errorf("%w; the lock stays held: give the next run --force-unlock %s", err, holder.ID)
		}
		return stateFailure(step, err)
	}
}

// inspect returns a scan that can be relied on, or the holder of the lock who may be writing the
// state. A dead holder writes nothing.
func (c *cluster) inspect(ctx context.Context, dead func(*lock.Info) bool) (scan *integrity.Scan, writer *lock.Info, err error) {
	for before := ""; ; before = scan.Version {
		if scan, err = c.state.Scan(ctx); err != nil {
			return nil, nil, err
		}
		// A single Secret is written atomically. Several are at rest if they were the same before
		// and after a moment without a live holder.
		if scan.Used <= 1 && !errors.Is(scan.Verdict(), integrity.ErrDamaged) || scan.Version == before {
			return scan, nil, nil
		}
		holder, err := c.Holder(ctx)
		if err != nil && !denied(err) {
			return nil, nil, err
		}
		if holder != nil && !dead(holder) {
			return nil, holder, nil
		}
	}
}

// check is guardState for the commands that follow a failed step: it does not wait. A nil cluster
// has nothing to check.
func (c *cluster) check(ctx context.Context, dead func(*lock.Info) bool) error {
	if c == nil {
		return nil
	}
	switch scan, writer, err := c.inspect(ctx, dead); {
	case denied(err):
		return nil // see unchecked
	case err != nil:
		return err
	case writer != nil:
		return fmt.Errorf("somebody may be writing the state: %s", writer)
	default:
		return scan.Verdict()
	}
}

// canChunk reports whether the runtime handles a state of several Secrets. If it does not say what
// it is, its first step will fail with the better message.
func canChunk(ctx context.Context, rt *runtime.Runtime) bool {
	tofu, release, err := rt.Identify(ctx)
	return err != nil || integrity.CanChunk(tofu, release)
}

// warnOfSize warns once, after a step, if the state is about to outgrow its runtime.
func (r *run) warnOfSize(ctx context.Context, output *runtime.Output) {
	c := r.cluster
	if c == nil || c.warned || integrity.CanChunk(output.Tofu, output.Version) {
		return
	}
	ctx, cancel := r.lookAhead(ctx)
	defer cancel()
	size, err := c.baseSize(ctx)
	if err != nil {
		return // the step has succeeded all the same
	}
	if warning := state.SizeWarning(size); warning != "" {
		c.warned = true
		r.log.Warn(warning)
		r.warn("StateNearlyFull", warning)
	}
}

func denied(err error) bool { return apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) }

// unchecked returns the failure of a step whose state could not be read. Missing rights are left to
// the runtime, which has the same ones and cannot write a Secret without reading it.
func unchecked(stop *runtime.Stop, step string, err error) error {
	switch {
	case err == nil, denied(err):
		return nil
	case stop.Cause() != nil:
		return interrupted(stop, step, "not started")
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("%w a request: %w", errUnanswered, err)
	}
	return stateFailure(step, fmt.Errorf("the state could not be checked: %w: try again later", err))
}

// stateFailure returns the failure for an error of checking or replacing the state.
func stateFailure(step string, err error) *failure {
	f := &failure{kind: result.KindStep, reason: result.ReasonBackend, step: step, err: err}
	switch {
	case errors.Is(err, integrity.ErrDamaged):
		f.reason = result.ReasonStateDamaged
	case errors.Is(err, integrity.ErrMislabelled):
		f.reason = result.ReasonConfig
	case errors.Is(err, errOneSecret):
		f.reason = result.ReasonStateTooLarge
	case errors.Is(err, lock.ErrHeld):
		f.reason = result.ReasonLocked
	case denied(err) && strings.Contains(err.Error(), "exceeded quota"):
		f.reason = result.ReasonQuota
	case denied(err):
		f.reason = result.ReasonRBAC
	}
	return f
}

// addDamage records that the failed step has left the state damaged, which matters more than why it
// failed. Only a state that could not be saved keeps its reason: restoring it mends the damage.
func (f *failure) addDamage(damage error) {
	f.err = fmt.Errorf("%w; %w", f.err, damage)
	f.tail = strings.TrimSpace(damage.Error() + "\n" + f.tail)
	if f.reason != result.ReasonStateWrite || f.step == stepStatePush {
		f.kind, f.reason = result.KindStep, result.ReasonStateDamaged
	}
}
