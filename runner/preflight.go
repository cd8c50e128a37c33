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
	if refusal != nil {
		return s.refusedBy(*refusal)
	}
	for _, w := range warnings {
		s.steps.Console.Warn(w.Text)
	}
	if isNew {
		s.steps.Console.Warn("the stack has no state yet, and starts with an empty one", "stack", s.plain.stack.Name)
	}
	s.plain.record.allowed = true
	return nil
}

// takeCustody comes right before the changes of a run with --stack. A launcher does not wait for this run's turn, so
// it may have come meanwhile. If the run may go on, it deletes the recorded roots, which a launcher would apply again.
func (s *setup) takeCustody(ctx context.Context) error {
	run := s.plain.run
	if s.plain.stack == nil || !run.Needs(preflight.LaunchersState) {
		return nil
	}
	return s.askCluster(ctx, "checking the stack again", func(ctx context.Context) error {
		facts, err := s.plain.cluster.CustodyFacts(ctx, run)
		if err != nil {
			return err
		}
		if refusal, _ := preflight.Check(run, facts); refusal != nil {
			return s.refusedBy(*refusal)
		}
		if run.Op != naming.Apply && run.Op != naming.Destroy {
			return nil
		}
		for _, root := range facts.Custody.Roots {
			if err := s.plain.cluster.DropRoot(ctx, root.Name); err != nil {
				return err
			}
			s.steps.Console.Info("deleted the root that a launch has recorded, since this run outdates it", "secret", root.Name)
		}
		return nil
	})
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
