package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/rescue"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
)

// Project does for a local run what a controller does for a Job: it provides the working directory, the state server,
// and what earlier runs have left.
type Project struct {
	Steps   *step.Runner
	Request *operation.Request
	Out     io.Writer
	Results Results
	Dirs    Workdirs
	Dir     *workdir.Dir // nil until it is claimed
	Server  *Server      // nil unless the run is ready for its first step

	workspace Workspace
}

// Claim takes the working directory at path, or one beside it if another run uses that.
func (p *Project) Claim(ctx context.Context, claimer workdir.Claimer, path string) error {
	if err := p.Dirs.Claim(ctx, claimer, path); err != nil {
		return err
	}
	p.Dir = p.Dirs.Own
	if p.Dir.Path != path && filepath.Dir(p.Results.State()) == path {
		p.Results.Forget(p.Results.State()) // the run that has that directory will push it
	}
	return nil
}

// Leftovers returns what earlier runs have left, as a launcher would pass it to a Job: the ID of the stale lock to
// release, and the places of unsaved states. The argument given is the ID from --force-unlock, or "".
func (p *Project) Leftovers(ctx context.Context, server *Server, given string) (staleLock string, _ rescue.Storage, _ error) {
	stale, states, err := p.Dirs.Leftovers(ctx, server)
	if err != nil {
		return given, rescue.Storage{}, err
	}
	staleLock = given
	if stale != nil && given == "" {
		p.Steps.Console.Info("an earlier run left the state locked: releasing its lock first", "holder", stale.String())
		staleLock = stale.ID
	}
	inherited := p.Results.State()
	if inherited != "" && !slices.Contains(states, inherited) {
		states = append(states, inherited)
	}
	return staleLock, rescue.Storage{Lasting: true, Fault: server.Fault, Earlier: states, Handled: p.Results.Forget}, nil
}

// Hints returns the advice that errors give in a local run. defaultResult is true if the run uses the default result
// file, from which the next run learns where an unsaved state is.
func (p *Project) Hints(defaultResult bool) failure.Hints {
	const saves = "the next run saves it before anything else"
	return failure.Hints{
		Module:     "name the module's directory with --module",
		Runtime:    "install tofu or terraform, or name it with --bin",
		Unread:     saves,
		NoDiff:     "--keep-diff=false",
		IsLocal:    true,
		DeadHolder: failure.ForceUnlock,
		DiskFull:   failure.OtherWorkdir,
		LeftLock:   func(string) string { return "the next run of this module releases it" },
		Whereabouts: func(_ result.Saved, where string) string {
			if defaultResult || filepath.Dir(where) == p.Dir.Path {
				return where + ": " + saves
			}
			return where + ": move it into " + p.Dir.Path + ", and " + saves
		},
	}
}

// State names the state in messages.
func (p *Project) State() string { return p.Results.Home.Title() }

// Recovered is called once the stale lock is released and the states of earlier runs are pushed.
func (p *Project) Recovered(ctx context.Context) error {
	p.Dirs.Tidy(ctx, p.Server, true)
	p.Results.Settle(ctx, p.Server)
	return p.claimWorkspace()
}

// Conclude writes back what the run has changed in the module, calls the function end, and finishes the result.
func (p *Project) Conclude(err error, end func(error) error) (*result.Result, error) {
	p.settleWorkspace(err)
	if p.Dir != nil {
		stuck := p.Dirs.WriteBack(false, p.Steps.Console.Logger)
		if stuck != nil && err != nil {
			p.Steps.Console.Error(stuck.Error())
		}
		err = cmp.Or(err, stuck)
	}
	err = end(p.withUnsavedState(err))
	if p.Server != nil {
		p.Dirs.Tidy(context.Background(), p.Server, false)
		p.Server.Summarise(p.Out, p.Steps.Report)
	}
	res, unwritten := p.Steps.Report.Finish()
	if unwritten == nil && p.Server != nil {
		p.Results.Prune(res)
	}
	return res, errors.Join(err, unwritten)
}

// withUnsavedState appends "the state of an earlier run is in FILE" to the error of a failed run, if an earlier run has
// left a state that it could not save. Until that state is pushed, every failure exits with the code for an unsaved
// state, whatever its own cause. Without the addition, the message would not explain that code.
func (p *Project) withUnsavedState(err error) error {
	where := p.Results.State()
	if err == nil || where == "" || strings.Contains(err.Error(), where) {
		return err
	}
	f := failure.From(err, p.Steps.Stop)
	f.Err = fmt.Errorf("%w; the state of an earlier run is in %s", f.Err, p.Steps.Hints.Whereabouts(result.SavedLost, where))
	return f
}
