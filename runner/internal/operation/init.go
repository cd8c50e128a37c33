package operation

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"time"

	"github.com/cenkalti/backoff/v4"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Init runs init, after clearing away what would make it fail, and checks that the program is a
// runtime.
func (o *Operation) Init(ctx context.Context) error {
	if err := o.makeRestorable(ctx); err != nil {
		return err
	}
	if err := o.Locks.UnlockUnwritten(ctx); err != nil {
		return err
	}
	defer o.Locks.Glance(ctx)()
	out, err := o.initWithRetries(ctx)
	if failure.ReasonOf(err) == result.ReasonStateDamaged && o.Op != naming.Restore {
		err = o.Recovery.RepairState(ctx, err)
		if err == nil {
			out, err = o.initWithRetries(ctx)
		}
	}
	if o.needsNoProviders(out) {
		o.Steps.Console.Warn("init could not install every provider, which state replace-provider does not need")
		return nil
	}
	// Asking for the version takes half as long as init. The last line of init proves that the program
	// is a runtime, and a runtime prints its version when it plans or applies.
	proven := err == nil && o.Op != naming.Restore && strings.Contains(out.Output.Text(), " has been successfully initialized!")
	if proven || failure.ReasonOf(err) == result.ReasonKilled || errors.Is(err, syscall.EMFILE) {
		return err
	}
	noVersion := o.Steps.AskVersion(ctx)
	if noVersion != nil && o.Steps.Stop.Cause() == nil {
		advice := o.Steps.Hints.Runtime
		if o.Steps.Getenv("KUBERNETES_SERVICE_HOST") == "" {
			// A shim reads its settings from the user's HOME, and the runtime gets another.
			advice = "if it is a version manager's shim, give --pass-env HOME; otherwise " + advice
		}
		return failure.Layoutf("`%s version -json` prints no version: %w; %s", o.Steps.Runtime.Command[0], noVersion, advice)
	}
	return err
}

// initWithRetries repeats init, which changes nothing, after failures that are known to be
// temporary. No other step is ever repeated blindly.
func (o *Operation) initWithRetries(ctx context.Context) (step.Outcome, error) {
	pauses := initPauses()
	for c := initCommand; ; c.Retries++ {
		out, err := o.run(ctx, c)
		again, unrepaired := o.repairProviders(out)
		if unrepaired != nil {
			return out, unrepaired
		}
		if again {
			continue
		}
		if failure.ReasonOf(err) != result.ReasonRegistry || c.Retries >= o.InitRetries {
			return out, err
		}
		pause := pauses.NextBackOff()
		o.Steps.Console.Warn("init failed with a usually temporary error: trying again",
			"attempt", c.Retries+1, "pause", pause.Round(time.Millisecond), "error", out.Failure.Err)
		if !timeout.Pause(ctx, o.Steps.Stop, pause) {
			return out, failure.Interrupted(o.Steps.Stop, step.Init, "waiting to try again")
		}
	}
}

// repairProviders tries to remove the cause of a failed init, and reports whether init should be run again. It repairs
// a damaged provider in the cache, and drops a pin of --provider-version that the configuration rules out. That cannot
// be checked earlier, because only init knows the constraints of all modules.
func (o *Operation) repairProviders(init step.Outcome) (bool, error) {
	repaired, err := o.Providers.Repair(init)
	if repaired || err != nil || init.Failure == nil {
		return repaired, err
	}
	return o.Root.UnpinRejected(init.Failure.Tail)
}

// initPauses returns the pauses between attempts of init.
func initPauses() backoff.BackOff { return timeout.Backoff(time.Second, 15*time.Second) }
