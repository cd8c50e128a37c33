package runner

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"time"

	"github.com/cenkalti/backoff/v4"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

const stepInit = "init"

// initialise runs init, and checks that the program is a runtime.
func (r *run) initialise(ctx context.Context) error {
	if err := unchecked(r.stop, stepInit, <-r.outlook.scanned); err != nil {
		return err
	}
	r.adoptEarlierLock(ctx)
	if err := r.adoptDeadLock(ctx); err != nil {
		return err
	}
	if err := r.makeRestorable(ctx); err != nil {
		return err
	}
	if err := r.clearBeforeInit(ctx); err != nil {
		return err
	}
	if r.stop.Cause() != nil {
		return interrupted(r.stop, stepInit, "not started")
	}
	output, err := r.initWithRetries(ctx)
	r.outlook.freeAt = <-r.outlook.free
	if !r.tellsVersion(output) && r.stop.Cause() == nil && !killed(err) && !errors.Is(err, syscall.EMFILE) {
		if noVersion := r.askVersion(ctx); noVersion != nil && r.stop.Cause() == nil {
			return layoutf("`%s version -json` prints no version, so it is neither tofu nor terraform: %w; %s", r.rt.Command[0], noVersion,
				r.opts.wayOut("put one into the image, or name it with --bin", "install one, or name it with --bin"))
		}
	}
	if err != nil {
		return err
	}
	return r.checkBackend()
}

// tellsVersion reports whether the version is known without asking for it, which would take half as
// long as init: a runtime prints its version when it plans or applies. The last line of init proves
// that it is a runtime.
func (r *run) tellsVersion(init *runtime.Output) bool {
	return r.opts.Op != naming.Restore && init != nil && strings.Contains(init.Text(), " has been successfully initialized!")
}

// killed reports whether the runtime was killed, so that it is unknown whether it is one.
func killed(err error) bool {
	var f *failure
	return errors.As(err, &f) && f.reason == result.ReasonKilled
}

// checkBackend checks that init has configured the expected backend. This is necessary if a file of
// the root could not be parsed completely: it may declare another backend, and without any the
// state would be lost.
func (r *run) checkBackend() error {
	if len(r.inputs.module.Broken) == 0 {
		return nil
	}
	var kind string
	if configured := readPlace(r.work.configured()); configured != nil {
		kind = configured.Backend.Type
	}
	if kind != "" && (r.backend.kind == "" || kind == r.backend.kind) {
		return nil
	}
	return usagef("root: %s is larger than 1 MiB or nested too deep to be read, and init configured backend %q, not %q: the state would go elsewhere; declare the backend in a file of its own",
		strings.Join(r.inputs.module.Broken, ", "), kind, r.backend.kind)
}

// initWithRetries repeats init, which changes nothing, after failures that are known to be
// temporary. No other step is ever repeated blindly, see "Retries" in spec/runner.md.
func (r *run) initWithRetries(ctx context.Context) (*runtime.Output, error) {
	pauses := initPauses()
	for attempt := 1; ; attempt++ {
		output, f := r.initOnce(ctx, attempt)
		if f == nil {
			return output, nil
		}
		if f.reason != result.ReasonRegistry || attempt > r.opts.InitRetries {
			return nil, f
		}
		pause := pauses.NextBackOff()
		r.log.Warn("init failed with a usually temporary error: trying again", "attempt", attempt, "pause", pause.Round(time.Millisecond), "error", f.err)
		if !r.sleep(ctx, pause) {
			return nil, interrupted(r.stop, stepInit, "waiting to try again")
		}
	}
}

// initPauses returns the pauses between attempts of init.
func initPauses() backoff.BackOff { return pausesFrom(time.Second, 15*time.Second) }

func (r *run) initOnce(ctx context.Context, attempt int) (*runtime.Output, *failure) {
	d, err := r.step(ctx, step{name: stepInit, args: runtime.Args.Init})
	if attempt > 1 {
		r.mergeAttempts(attempt)
	}
	if err != nil {
		return nil, asFailure(err, r.stop)
	}
	return d.output, nil
}

// mergeAttempts combines all attempts of init into one step of the result.
func (r *run) mergeAttempts(attempt int) {
	r.report.update(func(res *result.Result) {
		steps := res.Steps
		if n := len(steps); n > 1 && steps[n-2].Name == stepInit {
			steps[n-1].Attempts = attempt
			res.Steps = append(steps[:n-2], steps[n-1])
		}
	})
	r.report.save()
}

// askVersion asks the runtime for its version and adds it to the result.
func (r *run) askVersion(ctx context.Context) error {
	v, err := r.rt.Version(ctx)
	if err != nil {
		return err
	}
	r.report.update(func(res *result.Result) { res.Runtime.Version = v.String() })
	return nil
}
