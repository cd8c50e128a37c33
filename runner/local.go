package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/home"
	"github.com/captf/captf-runner/runner/internal/local"
	"github.com/captf/captf-runner/runner/internal/mirror"
	"github.com/captf/captf-runner/runner/internal/rescue"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/result"
)

// project stands in for the controller of a local run.
type project struct {
	*setup
	results   local.Results
	dirs      local.Workdirs
	workspace local.Workspace
	server    *local.Server // nil unless the run is ready for its first step
}

// prepareLocal prepares a run on the http backend, with a state server of its own.
func prepareLocal(ctx context.Context, s *setup, o Options) error {
	home, err := o.localDefaults(s.steps.Console.Logger)
	if err != nil {
		return refusal(err)
	}
	p := &project{setup: s, results: local.Results{Home: home, Report: s.steps.Report, Log: s.steps.Console.Logger}}
	s.controller, s.steps.Hints, s.steps.QuietInit = p, p.hints(o.Result == DefaultResult), true
	s.onClose(p.results.Close)
	s.onClose(p.dirs.Close)
	switch {
	case o.DryRun:
	case o.Result == DefaultResult:
		err = p.results.Open()
	default:
		err = s.steps.Report.Open(result.Open, o.Result)
	}
	if err != nil {
		return refusal(err)
	}
	if err := readOptions(s, &o); err != nil {
		return err
	}
	if err := p.guardWorkspace(o); err != nil {
		return err
	}
	if err := p.prepareRoot(ctx, o); err != nil {
		return err
	}
	if o.DryRun {
		return prepareSteps(ctx, s, o)
	}
	if o.needsPlanKey() && s.request.PlanKey == nil {
		if s.request.PlanKey, err = home.PlanKey(); err != nil {
			return err
		}
	}
	return p.serve(ctx, o)
}

// localDefaults finds the module's state, and replaces the default paths of the image contract by
// those for a local run.
func (o *Options) localDefaults(log *slog.Logger) (h local.Home, err error) {
	if err := home.CheckEnv(o.State); err != nil { // before it becomes part of a path
		return h, fmt.Errorf("--state: %w", err)
	}
	if there, _ := workdir.Exists(DefaultBin); !there && slices.Equal(o.Bin, []string{DefaultBin}) {
		o.Bin = findRuntime()
	}
	if o.Config == DefaultConfig {
		o.Config = ""
	}
	start, errStart := os.Getwd()
	module, errModule := filepath.Abs(o.Module)
	if h.Home, err = home.In(start, module).Of(o.State), cmp.Or(errStart, errModule); err == nil && o.Config == "" { // many roots may call one module
		h, err = local.FindHome(start, module, o.State, log)
	}
	if o.Workdir == DefaultWorkdir {
		o.Workdir = h.Workdir()
	} else if o.Workdir != "" {
		o.Workdir = home.EnvDir(o.Workdir, o.State) // it may hold an unsaved state, which no other may get
	}
	if err == nil {
		h.WarnIfNew(start, module, log)
	}
	if err == nil && !o.DryRun {
		h.Create()
		err = h.CheckOwner()
	}
	return h, err
}

// findRuntime returns the first runtime on PATH.
func findRuntime() []string {
	for _, name := range []string{"tofu", "terraform"} {
		if _, err := exec.LookPath(name); err == nil {
			return []string{name}
		}
	}
	return []string{"tofu"} // for the error message
}

// prepareRoot prepares the root: the rendered one of --config, or else the module itself.
func (p *project) prepareRoot(ctx context.Context, o Options) error {
	if err := p.dirs.Claim(ctx, claimer(p.setup, o), o.Workdir); err != nil {
		return err
	}
	if p.dir = p.dirs.Own; p.dir.Path != o.Workdir && filepath.Dir(p.results.State()) == o.Workdir {
		p.results.Forget(p.results.State()) // it is for the run in that directory to push
	}
	err := prepareRoot(ctx, p.setup, o, func() error {
		if o.Config != "" {
			return p.dir.CopyConfig(o.Config)
		}
		return mirror.Make(o.Module, p.dir)
	})
	if err != nil {
		return err
	}
	if b := p.root.Module.Backend; b != nil { // also an http one: its own address would override that of the local server
		return failure.Usagef("%s declares backend %q: a local run would start from an empty state and create everything again; "+
			"remove the block, or run without --local and with --backend-config", b.File, b.Type)
	}
	p.settings.Kind = "http"
	_, err = p.settings.Declare(p.root.Module, p.dir)
	return err
}

// serve starts the state server, and hands down what earlier runs have left.
func (p *project) serve(ctx context.Context, o Options) error {
	server, err := local.Serve(ctx, p.results.Home, o.Op, p.dir, p.steps.Console)
	p.onClose(server.Close)
	if err == nil {
		err = server.CheckForeignState(ctx, cmp.Or(o.Config, o.Module))
	}
	if err != nil {
		return err
	}
	stale, states, err := p.dirs.Leftovers(ctx, server)
	if err != nil {
		return err
	}
	if stale != nil && p.staleLock == "" {
		p.steps.Console.Info("an earlier run left the state locked: releasing its lock first", "holder", stale.String())
		p.staleLock = stale.ID
	}
	if inherited := p.results.State(); inherited != "" && !slices.Contains(states, inherited) {
		states = append(states, inherited)
	}
	p.backend, p.settings.Env = server, server.Env
	p.reviews, p.request.PrintDiff = server.Reviews(), true
	p.request.Backup = server.Backup
	p.recovery.UseFile(server.Journal())
	p.places = rescue.Places{Lasting: true, Fault: server.Fault, Earlier: states, Handled: p.results.Forget}
	if err := prepareSteps(ctx, p.setup, o); err != nil {
		return err
	}
	if o.Config == "" {
		server.Note(o.Module)
	}
	p.steps.Report.AddStore(p.results.Store())
	p.server, p.steps.Runtime.Outputs = server, true
	return nil
}

// hints returns the advice for a person. With the default result, the next run knows of any state.
func (p *project) hints(defaultResult bool) failure.Hints {
	const saves = "the next run saves it before anything else"
	return failure.Hints{
		Module:   "name the module's directory with --module",
		Runtime:  "install tofu or terraform, or name it with --bin",
		Unread:   saves,
		LeftLock: func(string) string { return "the next run of this module releases it" },
		Whereabouts: func(_ result.Saved, where string) string {
			if defaultResult || filepath.Dir(where) == p.dir.Path {
				return where + ": " + saves
			}
			return where + ": move it into " + p.dir.Path + ", and " + saves
		},
	}
}

func (p *project) state() string { return p.results.Home.Title() }

func (p *project) doubt(err error) error { return failure.Usagef("%w", err) }

func (p *project) recovered(ctx context.Context) error {
	p.dirs.Tidy(ctx, p.server, true)
	p.results.Settle(ctx, p.server)
	return p.claimWorkspace()
}

func (p *project) conclude(err error, end func(error) error) (*result.Result, error) {
	if f, ok := errors.AsType[*failure.Error](err); ok && f.Step == step.ForceUnlock && p.results.State() != "" {
		f.Err = fmt.Errorf("%w; the state of an earlier run is in %s", f.Err, p.steps.Hints.Whereabouts(result.SavedLost, p.results.State()))
	}
	p.settleWorkspace(err)
	if p.dir != nil {
		stuck := p.dirs.WriteBack(false, p.steps.Console.Logger)
		if stuck != nil && err != nil {
			p.steps.Console.Error(stuck.Error())
		}
		err = cmp.Or(err, stuck)
	}
	err = end(err)
	if p.server != nil {
		p.dirs.Tidy(context.Background(), p.server, false)
		p.server.Summarise(p.host.Out, p.steps.Report)
	}
	res, unwritten := p.steps.Report.Finish()
	if unwritten == nil && p.server != nil {
		p.results.Prune(res)
	}
	return res, errors.Join(err, unwritten)
}
