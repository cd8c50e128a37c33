package standalone

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// asChecked describes a run with --stack for package preflight.
func (j *Job) asChecked() preflight.Run {
	run := j.run.Run
	run.Stack, run.OwnBackend = j.location.Stack.Object, j.location.IsOwnBackend()
	return run
}

// checkStack applies the checks before a run with --stack.
func (j *Job) checkStack(ctx context.Context) error {
	if j.location.Stack == nil {
		return nil
	}
	if j.location.Cluster == nil {
		return failure.Usagef("--stack: %w", j.location.NoAccess)
	}
	j.checked = true
	var isNew bool
	var facts preflight.Facts
	// The facts take many requests, each with a time limit of its own.
	reading, cancel := j.steps.Stop.Context(ctx)
	defer cancel()
	err := j.location.Ask(ctx, "checking the stack", func(ctx context.Context) (err error) {
		isNew, err = j.location.Cluster.CheckName(ctx, j.location.Stack)
		if err == nil {
			facts, err = j.location.Cluster.Facts(reading, j.asChecked())
		}
		return err
	})
	if err != nil {
		return err
	}
	refusal, warnings := preflight.Check(j.asChecked(), facts)
	j.belongs = refusal == nil || refusal.Rule == preflight.LostState || refusal.Rule == preflight.SharedObjects
	if refusal != nil {
		j.IsOthers = refusal.Rule == preflight.ControllersState || refusal.Rule == preflight.LaunchersState
		return j.refusedBy(*refusal)
	}
	for _, w := range warnings {
		j.steps.Console.Warn(w.Text)
	}
	if isNew && !j.location.IsOwnBackend() { // a root that keeps its own backend may have a state there
		j.steps.Console.Info("the stack has no state yet, and starts with an empty one", "stack", j.location.Stack.Name)
	}
	if !facts.Unclaimed {
		return nil
	}
	return j.location.Ask(ctx, "labelling the empty state that a reader has left", func(ctx context.Context) error {
		return j.location.Cluster.Claim(ctx, j.location.Stack.Object)
	})
}

// Custodian returns the [operation.Custodian] that repeats the checks of a run with --stack, or nil without that flag.
// They have to be repeated because a launcher does not wait for this run, and may have taken over the stack meanwhile.
func (j *Job) Custodian() operation.Custodian {
	if j.location.Stack == nil {
		return nil
	}
	return j
}

// Admit checks again that no launcher or controller manages the stack. It also backs up the state, if [Job.Enter] had
// to put that off because the lock was held.
func (j *Job) Admit(ctx context.Context) error {
	if _, err := j.check(ctx); err != nil {
		return err
	}
	j.backUpBefore(ctx)
	return nil
}

// Take checks the stack once more, and deletes the root modules that earlier launches have recorded. This run makes
// them outdated, and if they stayed, a launcher would apply them again.
func (j *Job) Take(ctx context.Context) error {
	custody, err := j.check(ctx)
	if err != nil {
		return err
	}
	for _, root := range custody.Roots {
		err := j.location.Ask(ctx, "deleting a recorded root", func(ctx context.Context) error { return j.location.Cluster.DropRoot(ctx, root.Name) })
		if err != nil {
			return err
		}
		j.steps.Console.Info("deleted the root that a launch has recorded, since this run outdates it", "secret", root.Name)
	}
	return nil
}

// MaySaveDrift reports whether a drift check may save its refreshed state. It may not if a controller manages the
// state, because the controller would pass on the outputs of this run's root module.
func (j *Job) MaySaveDrift(ctx context.Context) (bool, error) {
	refresh := j.asChecked()
	refresh.Op = naming.Refresh
	_, refusal, err := j.judge(ctx, refresh)
	if refusal != nil && refusal.Rule == preflight.ControllersState {
		return false, nil
	}
	return err == nil, err
}

func (j *Job) check(ctx context.Context) (preflight.Custody, error) {
	custody, refusal, err := j.judge(ctx, j.asChecked())
	if refusal != nil {
		return custody, j.refusedBy(*refusal)
	}
	return custody, err
}

// judge reads who manages the stack now. It returns a refusal if that rules out the run.
func (j *Job) judge(ctx context.Context, run preflight.Run) (_ preflight.Custody, refusal *preflight.Finding, err error) {
	var facts preflight.Facts
	if !run.Needs(preflight.LaunchersState) {
		return facts.Custody, nil, nil
	}
	err = j.location.Ask(ctx, "checking the stack again", func(ctx context.Context) (err error) {
		facts, err = j.location.Cluster.CustodyFacts(ctx, run)
		return err
	})
	if err == nil {
		refusal, _ = preflight.Check(run, facts)
	}
	return facts.Custody, refusal, err
}

// refusedBy gives a refusal its exit code: 2 if the Job has to change, and 4 if a person has to look at the stack.
func (j *Job) refusedBy(f preflight.Finding) error {
	switch f.Rule {
	case preflight.LostState:
		return failure.New(result.ReasonStateDamaged, "", errors.New(f.Text))
	case preflight.ControllersState:
		return failure.Usagef("%s", f.Text)
	case preflight.LaunchersState:
		return failure.Usagef("%s, or, to run %s without the launcher, replace --stack with %s", f.Text, j.run.Op, j.location.Stack.Flags())
	}
	return &failure.Error{Kind: result.KindBlocked, Err: fmt.Errorf("nothing was changed, because %s", f.Text)}
}
