package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/redact"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// prepare does everything that comes before the first step, and returns an error if something is
// wrong with the options, the image or the configuration.
func (r *run) prepare(ctx context.Context) error {
	var err error
	if r.opts, err = r.opts.absolute(); err != nil {
		return err
	}
	r.redact.Add(redact.FromEnv(foreign(r.host.Environ))...)
	if err := r.opts.checkLayout(); err != nil {
		return err
	}
	if err := checkRescueDir(r.opts.RescueDir); err != nil {
		return err
	}
	if err := r.makeDebugLog(); err != nil {
		return err
	}
	if err := r.prepareInputs(ctx); err != nil {
		return err
	}
	if err := r.prepareRoot(ctx); err != nil {
		return err
	}
	if err := r.prepareRuntime(); err != nil {
		return err
	}
	if r.opts.Op == naming.Restore {
		return r.prepareRestore()
	}
	return nil
}

// prepareInputs reads what an operation needs in addition to the root.
func (r *run) prepareInputs(ctx context.Context) (err error) {
	if r.opts.PlanKeyFile != "" {
		if r.inputs.planKey, err = plan.ReadKey(r.opts.PlanKeyFile); err != nil {
			return usagef("--plan-key-file: %w", err)
		}
	}
	if r.backend, err = readBackend(r.opts.BackendConfig); err != nil {
		return err
	}
	if r.opts.Backend != "" && !r.opts.Local {
		if err := r.backend.check(r.opts.Backend, "--backend"); err != nil {
			return err
		}
	}
	if kind := cmp.Or(r.opts.Backend, r.backend.infer()); kind == "kubernetes" {
		return r.settleBackend(ctx, kind) // the root cannot change this, and the API server takes time to answer
	}
	return nil
}

// checkRescueDir checks that the rescue directory is writable, before anything runs.
func checkRescueDir(dir string) error {
	if dir == "" {
		return nil
	}
	file, err := os.CreateTemp(dir, ".captf-runner-*")
	if err != nil {
		return usagef("--rescue-dir: %w: name a writable directory that outlives the pod", err)
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// makeDebugLog creates the debug log so that only its owner can read it, because it may contain
// credentials. If the runtime could not open the file, it would log to the output of the step.
func (r *run) makeDebugLog() error {
	if r.opts.DebugLog == "" || r.opts.DryRun {
		return nil
	}
	file, err := os.OpenFile(r.opts.DebugLog, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return usagef("--debug-log: %w: name a writable file", err)
	}
	return file.Close()
}

// prepareRoot prepares the directory in which every step runs.
func (r *run) prepareRoot(ctx context.Context) error {
	if err := r.claimWorkspace(ctx); err != nil {
		return err
	}
	if err := r.work.make(r.log); err != nil {
		return err
	}
	if r.opts.Local {
		return r.prepareLocal(ctx)
	}
	if err := r.work.copyConfig(r.opts.Config); err != nil {
		return err
	}
	if err := r.scanRoot(ctx); err != nil {
		return err
	}
	return r.prepareBackend(ctx, r.opts.Backend)
}

// prepareBackend connects the root to its backend. If wanted is not empty, the backend must be of
// that type.
func (r *run) prepareBackend(ctx context.Context, wanted string) error {
	kind, note, err := declareBackend(r.inputs.module, r.work.root, wanted, &r.backend)
	if err != nil {
		return err
	}
	if err := r.checkOutlives(kind); err != nil {
		return err
	}
	if note != "" && !r.opts.Local { // a local run has its own state server
		r.log.Info(note)
	}
	if r.backend.settled {
		return nil
	}
	return r.settleBackend(ctx, kind)
}

// settleBackend is called once the type of the backend is known. It sorts the settings, and
// connects to where the lock and the state are kept.
func (r *run) settleBackend(ctx context.Context, kind string) error {
	r.backend.expandHome(r.host.Environ)
	err := r.backend.become(kind, podNamespace(r.host.Environ))
	r.redact.Add(r.backend.secrets()...)
	if err != nil {
		return err
	}
	r.cluster, err = newCluster(r.backend, r.log)
	if r.cluster != nil {
		r.keeper = r.cluster
	} else if k := newHTTPKeeper(r.backend); k != nil {
		r.keeper = k
	}
	if err != nil || r.opts.DryRun {
		return err
	}
	r.outlook = r.lookOut(ctx)
	r.notifier, err = startNotifier(r.cluster, r.opts.EventObject, r.opts.JobName)
	return err
}

// prepareRuntime finds the runtime and builds its environment.
func (r *run) prepareRuntime() (err error) {
	if err := r.writeCLIConfig(); err != nil {
		return err
	}
	env := r.environ()
	if err := r.collectVariables(env.Vars); err != nil {
		return err
	}
	r.redact.Add(redact.FromSettings(getenv(env.Vars, "TF_ENCRYPTION"))...)
	r.report.Env = &result.Env{Dropped: env.Dropped}
	warnDropped(r.log, env.Dropped, r.inputs.module)
	if r.rt, err = r.newRuntime(env); err != nil {
		return err
	}
	r.report.Runtime.Command = r.rt.Command
	r.report.save()
	return nil
}

func (r *run) newRuntime(env runtime.Environ) (*runtime.Runtime, error) {
	rt, err := runtime.New(r.opts.Bin, r.work.root, env, r.stop)
	if err != nil && !errors.Is(err, runtime.ErrNotExecutable) {
		return nil, fmt.Errorf("runtime: %w", err)
	}
	if err != nil {
		return nil, layoutf("%w: %s", err,
			r.opts.wayOut("put tofu or terraform into the image, or name it with --bin", "install tofu or terraform, or name it with --bin"))
	}
	rt.Inherited, rt.Outputs = r.work.inUse, r.opts.Local
	return rt, nil
}
