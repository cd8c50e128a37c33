package runner

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"time"

	"github.com/captf/captf-runner/runner/redact"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// Host is the environment of a run, provided by the process that it runs in.
type Host struct {
	Environ []string // NAME=value pairs, as returned by os.Environ
	Out     io.Writer
	// Terminal is true if a person is watching Out. The run then shows a live line of progress.
	Terminal bool
	Log      *slog.Logger
	Stop     *runtime.Stop // its budget is --stop-timeout
}

// run is a run of one operation.
type run struct {
	opts     Options
	host     Host
	log      *slog.Logger
	stop     *runtime.Stop
	redact   *redact.Redactor
	console  *console
	notifier *notifier // nil if no events are wanted

	work   workspace
	inputs inputs
	rt     *runtime.Runtime // nil until it is found

	backend backend
	outlook *outlook   // nil until the backend is known
	keeper  lockKeeper // nil if the lock cannot be looked at
	cluster *cluster   // the keeper if the state is in Secrets that the runner can reach, else nil
	local   *local     // nil without --local

	budget lockBudget
	stale  staleLock
	child  child
	legacy legacy
	report report
}

// Run runs one operation. It returns the result, which it has also written to o.Result; the exit
// code is [result.Result.ExitCode]. If the run failed, Run also returns an error, which explains
// the failure in full for the log and contains no secrets.
func Run(ctx context.Context, o Options, host Host) (*result.Result, error) {
	o, err := o.localDefaults()
	r := newRun(o, host)
	if err == nil {
		err = r.openResult()
	}
	defer r.release()
	if err != nil && !isDiskFull(err) {
		err = usagef("%w", err)
	}
	if err != nil {
		return r.finish(err)
	}
	defer r.startDeadline()()
	return r.finish(r.execute(ctx))
}

// UsageResult returns the result for a command line that could not be parsed because of err. It
// does not write it.
func UsageResult(o Options, err error) *result.Result {
	r := newRun(o, Host{Log: slog.New(slog.DiscardHandler), Stop: runtime.NewStop(0)})
	res, _ := r.finish(usagef("%w", err))
	return res
}

// openResult opens the result file and writes a first result. This shows before anything runs
// whether the result can be written, and leaves a result even if the runner dies while it prepares.
func (r *run) openResult() error {
	if r.opts.DryRun {
		return nil
	}
	open := result.Open
	if r.opts.ownResult {
		if err := r.claimResult(); err != nil {
			return err
		}
		open = result.Continue
	}
	file, err := open(r.opts.Result)
	if err == nil {
		err = r.report.begin(file)
	}
	if err != nil {
		return resultError(err)
	}
	return nil
}

func newRun(o Options, host Host) *run {
	secrets := redact.New()
	log := slog.New(redacting{host.Log.Handler(), secrets})
	return &run{
		opts: o, host: host, stop: host.Stop, redact: secrets,
		console: &console{out: host.Out, redact: secrets, terminal: host.Terminal},
		log:     log,
		budget:  lockBudget{total: o.LockTimeout},
		stale:   staleLock{id: o.ForceUnlock},
		report: report{log: log, redact: secrets, Result: &result.Result{
			Version: result.Version, Op: string(o.Op), Targeted: o.Scope.Targeted(),
			Image:   result.Image{Ref: o.Image},
			Runtime: result.Runtime{Command: o.Bin},
			Lock:    &result.Lock{},
		}},
	}
}

// startDeadline enforces --deadline, in case nothing else does.
func (r *run) startDeadline() (cancel func()) {
	if r.opts.Deadline == 0 {
		return func() {}
	}
	timer := time.AfterFunc(r.opts.Deadline, func() { r.stop.Request(errDeadline) })
	return func() { timer.Stop() }
}

func (r *run) execute(ctx context.Context) error {
	if err := r.opts.Validate(); err != nil {
		return err
	}
	defer r.removeInputs()
	if err := r.prepare(ctx); err != nil {
		return err
	}
	if r.opts.DryRun {
		return r.dryRun()
	}
	r.notify("RunStarted", string(r.opts.Op))
	err := r.operate(ctx)
	if r.report.Runtime.Version == "" && !errors.Is(err, errLayout) && r.stop.Cause() == nil {
		_ = r.askVersion(ctx) // no step has reported it
	}
	return err
}

// release stops and closes everything that was started or opened.
func (r *run) release() {
	if r.outlook != nil {
		r.outlook.cancel()
	}
	if r.local != nil {
		r.local.close()
	}
	if r.child.lock != "" && !r.report.Lock.Released {
		r.work.temporary = false // the next run has to know which lock to release
	}
	for _, w := range r.workspaces() {
		w.release()
	}
	r.report.close()
}
