package runner

import (
	"context"

	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/recovery"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/state/rescue"
)

// wire announces a prepared run, and connects its parts.
func (s *setup) wire(ctx context.Context, o Options) {
	s.steps.Console.Notify("RunStarted", string(o.Op))
	s.inJob = o.JobUID != ""
	s.locks = locking.New(s.backend, s.steps, s.realStaleLock())
	inCluster := s.locks
	if s.own != nil {
		s.lockProxy = locking.NewProxy(s.own.Cluster, s.staleLock, s.locks)
		inCluster = s.lockProxy.OfLease
	}
	if s.plain.pod != nil {
		s.plain.turn = locking.NewTurn(s.plain.cluster, *s.plain.pod, inCluster)
	} else {
		s.locks.AdoptEarlier(ctx, o.JobName)
	}
	s.saver = rescue.New(s.steps, s.locks, s.dir, s.places)

	if s.runtime == nil {
		s.runtime = command.New(s.steps, s.locks, s.saver)
	}
	s.waits.KeepAsking = o.KeepAsking || o.UnlockStale
	s.waits.GetObject = s.getObject
	s.operation = operation.New(s.request, s.parts(), &s.recovery)
	s.operation.Reviews = s.reviews
	s.operation.Handover = s.handover
	s.operation.Cluster = s.cluster
	s.operation.Providers = s.providers
	if s.plain.stack != nil {
		s.operation.Custodian = custodian{s}
	}
}

func (s *setup) parts() recovery.Parts {
	return recovery.Parts{
		Dir:        s.dir,
		Root:       s.root,
		Backend:    s.backend,
		Steps:      s.steps,
		Runtime:    s.runtime,
		Locks:      s.locks,
		Saver:      s.saver,
		Recorder:   &s.recorder,
		Resumption: &s.resumption,
		Waits:      &s.waits,
	}
}

// warnOfUnkept names what the options ask to keep, although the run has no place for it.
func (s *setup) warnOfUnkept(o Options) {
	const needs = " needs --job-name, --job-uid and the Secrets of the kubernetes backend"
	if o.KeepLog && !s.keepsLog {
		s.steps.Console.Warn("the log is not saved: --keep-log" + needs)
	}
	if s.request.Approval.KeepDiff && s.reviews == nil {
		s.steps.Console.Warn("the diff is not kept: --keep-diff" + needs)
	}
	if o.KeepHandover && s.handover == nil {
		s.steps.Console.Warn("no handover is kept: --keep-handover" + needs)
	}
}
