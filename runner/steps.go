package runner

import (
	"context"

	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/state/outputs"
	"github.com/captf/captf-runner/runner/result"
)

// prepare puts the root into the working directory, and builds the runtime's environment. NewEnviron of package
// runtime strips TF_WORKSPACE from it, with the other variables that would redirect a run.
func (s *setup) prepare(ctx context.Context, o Options) error {
	_ = o.ClearPlanJSON() // in case the run is killed early; readOptions reports the error
	prepare := prepareJob
	if o.Local {
		prepare = prepareLocal
	}
	err := prepare(ctx, s, o)
	s.plain.run = s.preflightRun(o, preflight.PlainJob)
	s.openRecord(ctx, o)
	if err == nil && !o.DryRun {
		s.warnOfUnkept(o)
	}
	return err
}

// printCommands is all that a dry run does.
func (s *setup) printCommands() error {
	op := operation.Operation{Request: s.request, Parts: s.parts()}
	return op.Print(s.host.Out, s.controller.State(), s.workdir, s.staleLock)
}

// initBackend runs init, once it is this run's turn. A root with its own backend is also kept from changing to another state.
func (s *setup) initBackend(ctx context.Context) error {
	op := s.operation
	if s.own == nil {
		return inOrder(ctx, s.awaitTurn, s.beginRecord, op.OpenHandover, s.runInit, s.confirmBackend)
	}
	return inOrder(ctx, s.awaitTurn, s.beginRecord, op.OpenHandover, s.own.CheckVacant, s.lockProxy.Enter, s.runInit, s.confirmBackend, s.own.Point)
}

// forceUnlock releases the lock whose ID the run was given, or has found with --unlock-stale. It is no error if that lock is gone.
func (s *setup) forceUnlock(ctx context.Context) error {
	if s.staleLock != "" || s.locks.HasStale() { // the command starts no provider, so the runtime need not check them
		defer s.dir.TrustProviders()()
	}
	if s.own != nil {
		return s.lockProxy.ForceUnlock(ctx)
	}
	return s.locks.ForceUnlock(ctx)
}

// operate checks what init has installed, recovers what earlier runs have left, and runs the operation.
func (s *setup) operate(ctx context.Context) error {
	return inOrder(ctx,
		s.withholdDiff,
		s.operation.HandOverProviders,
		s.saver.PushEarlier,
		s.controller.Recovered,
		s.providers.Keep,
		s.root.InspectModules,
		s.operation.SettleModules,
		s.checkCluster,
		s.checkTerragruntState,
		s.guardWorkspaceName,
		s.operation.Recover,
		s.startRelay,
		s.runCommands, // the operation itself
		s.writeOutputsFile,
	)
}

// runCommands runs those of the operation. If captf cannot read the state, it also copies the outputs.
func (s *setup) runCommands(ctx context.Context) error {
	if s.own != nil {
		return outputs.OfOwnBackend(s.operation, s.own.Cluster)(ctx)
	}
	cluster, inSecrets := s.backend.(*kubernetes.Backend)
	if inSecrets && s.inJob {
		return outputs.OfEncrypted(s.operation, cluster)(ctx)
	}
	return s.operation.Run(ctx)
}

// tidyUp closes the run's records, whether it has failed with err or not.
func (s *setup) tidyUp(ctx context.Context, err error) {
	s.resumption.Close(ctx)
	if s.own != nil {
		s.lockProxy.Leave(ctx)
	}
	s.operation.CloseHandover(ctx)
	s.backUpAfter(ctx, err)
	s.waits.Close(ctx) // while it is still this run's turn
	if s.plain.turn != nil {
		s.plain.turn.Leave(ctx)
	}
	_ = s.steps.AskVersion(ctx) // for the result, if no step has printed it
}

// writeResult writes the final result of a run that has ended with err, which may be nil.
func (s *setup) writeResult(err error) (*result.Result, error) {
	leftLock := ""
	if s.locks != nil {
		leftLock = s.locks.Left()
	}
	if s.root != nil {
		s.root.Remove()
	}
	res, err := s.controller.Conclude(err, func(err error) error { return s.steps.Report.End(err, s.controller.State(), leftLock) })
	s.endRecord(res)
	s.logEnd(err)
	return res, err
}

// inOrder calls the functions until one fails.
func inOrder(ctx context.Context, calls ...func(context.Context) error) error {
	for _, call := range calls {
		if err := call(ctx); err != nil {
			return err
		}
	}
	return nil
}
