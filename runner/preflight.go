package runner

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// preflightRun describes the run for package preflight.
func (s *setup) preflightRun(o Options, by preflight.Starter) preflight.Run {
	run := preflight.Run{By: by, Op: o.Op, Scope: o.Scope, Approved: o.ExpectPlan != "", Asks: o.AwaitApproval > 0, OwnBackend: s.own != nil, Captf: "captf"}
	if s.plain.stack != nil {
		run.Stack = s.plain.stack.Object
	}
	return run
}

// checkStack applies the checks before a run with --stack.
func (s *setup) checkStack(ctx context.Context) error {
	if s.plain.stack == nil {
		return nil
	}
	if s.plain.cluster == nil {
		return failure.Usagef("--stack: %w", kubernetes.ErrNoAccess)
	}
	s.plain.record.checked = true
	var isNew bool
	var facts preflight.Facts
	// The facts take many requests, each with a time limit of its own.
	reading, cancel := s.steps.Stop.Context(ctx)
	defer cancel()
	err := s.askCluster(ctx, "checking the stack", func(ctx context.Context) (err error) {
		isNew, err = s.plain.cluster.CheckName(ctx, s.plain.stack)
		if err == nil {
			facts, err = s.plain.cluster.Facts(reading, s.plain.run)
		}
		return err
	})
	if err != nil {
		return err
	}
	refusal, warnings := preflight.Check(s.plain.run, facts)
	s.plain.record.belongs = refusal == nil || refusal.Rule == preflight.LostState || refusal.Rule == preflight.SharedObjects
	if refusal != nil {
		return s.refusedBy(*refusal)
	}
	for _, w := range warnings {
		s.steps.Console.Warn(w.Text)
	}
	if isNew && s.own == nil { // a root that keeps its own backend may have a state there
		s.steps.Console.Warn("the stack has no state yet, and starts with an empty one", "stack", s.plain.stack.Name)
	}
	return nil
}

// custodian checks a run with --stack again. A launcher does not wait for this run's turn, so it may have come meanwhile.
type custodian struct{ *setup }

func (c custodian) Admit(ctx context.Context) error {
	if _, err := c.check(ctx); err != nil {
		return err
	}
	c.backUpBefore(ctx)
	return nil
}

// Take deletes the recorded roots, which a launcher would apply again.
func (c custodian) Take(ctx context.Context) error {
	custody, err := c.check(ctx)
	if err != nil {
		return err
	}
	for _, root := range custody.Roots {
		err := c.askCluster(ctx, "deleting a recorded root", func(ctx context.Context) error { return c.plain.cluster.DropRoot(ctx, root.Name) })
		if err != nil {
			return err
		}
		c.steps.Console.Info("deleted the root that a launch has recorded, since this run outdates it", "secret", root.Name)
	}
	return nil
}

// MaySaveDrift is false for a controller's state. The controller would pass on the outputs that this run's root leaves there.
func (c custodian) MaySaveDrift(ctx context.Context) (bool, error) {
	refresh := c.plain.run
	refresh.Op = naming.Refresh
	_, refusal, err := c.judge(ctx, refresh)
	if refusal != nil && refusal.Rule == preflight.ControllersState {
		c.steps.Console.Info("the state is a controller's, so this check saves nothing")
		return false, nil
	}
	return err == nil, err
}

func (c custodian) check(ctx context.Context) (preflight.Custody, error) {
	custody, refusal, err := c.judge(ctx, c.plain.run)
	if refusal != nil {
		return custody, c.refusedBy(*refusal)
	}
	return custody, err
}

// judge reads who looks after the stack now, and whether that refuses a run.
func (c custodian) judge(ctx context.Context, run preflight.Run) (_ preflight.Custody, refusal *preflight.Finding, err error) {
	var facts preflight.Facts
	if !run.Needs(preflight.LaunchersState) {
		return facts.Custody, nil, nil
	}
	err = c.askCluster(ctx, "checking the stack again", func(ctx context.Context) (err error) {
		facts, err = c.plain.cluster.CustodyFacts(ctx, run)
		return err
	})
	if err == nil {
		refusal, _ = preflight.Check(run, facts)
	}
	return facts.Custody, refusal, err
}

// refusedBy gives a refusal its exit code: 2 if the Job has to change, and 4 if a person has to look at the stack.
func (s *setup) refusedBy(f preflight.Finding) error {
	switch f.Rule {
	case preflight.LostState:
		return failure.New(result.ReasonStateDamaged, "", errors.New(f.Text))
	case preflight.ControllersState:
		return failure.Usagef("%s", f.Text)
	case preflight.LaunchersState:
		return failure.Usagef("%s, or, to run %s without the launcher, replace --stack with %s", f.Text, s.request.Op, s.plain.stack.Flags())
	}
	return &failure.Error{Kind: result.KindBlocked, Err: fmt.Errorf("nothing was changed, because %s", f.Text)}
}
