// Package bookkeeping does for a run with --stack what a launcher does for its Jobs: it enters the run into the
// stack's history, and backs up the state. A failure of either is only a warning.
package bookkeeping

import (
	"context"
	"time"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Stack is the stack that a run works on.
type Stack struct {
	Object  naming.Object
	Cluster *kubernetes.Backend
	Steps   *step.Runner
}

// Entry is a run's entry in the history.
type Entry struct {
	Stack
	Run history.Run
}

// Begin records the start, once it is this run's turn. So the history has the runs in the order of their changes.
func (e *Entry) Begin(ctx context.Context) {
	e.Run.Started = time.Now().UTC().Truncate(time.Second)
	e.write(ctx, timeout.BeforeStep, e.Run)
}

// End records the final result, also of a run that never got its turn. touched says that it may have held the state's lock.
func (e *Entry) End(ctx context.Context, res *result.Result, touched bool) {
	e.Run.Untouched = !touched
	e.write(ctx, timeout.AfterStep, e.Run.Ended(res, time.Now()))
}

// write also records which earlier runs have died. The digest may leave out a run that still counts as running.
func (e *Entry) write(ctx context.Context, bound timeout.Bound, run history.Run) {
	ctx, cancel := bound(ctx, e.Steps.Stop)
	defer cancel()
	err := e.Cluster.Histories().Change(ctx, e.Object, func(h history.History) history.History {
		h = h.With(run)
		return h.WithPods(e.otherPods(ctx, h))
	})
	if err != nil {
		e.Steps.Console.Warn("the run could not be recorded in the stack's history", "error", err)
	}
}

// otherPods leaves out a pod that cannot be read, whose run then stays as it is.
func (e *Entry) otherPods(ctx context.Context, h history.History) map[string]history.Pod {
	pods := map[string]history.Pod{}
	for _, r := range h.Runs {
		if !r.RunsInPod() || r.UID == e.Run.UID {
			continue
		}
		found, err := e.Cluster.Pod(ctx, r.Plain.Pod)
		if absent.Is(err) {
			pods[r.Plain.Pod] = history.Pod{}
		}
		if err == nil {
			phase := found.Status.Phase
			pods[r.Plain.Pod] = history.Pod{UID: found.Metadata.UID, Ended: phase == lock.PodSucceeded || phase == lock.PodFailed}
		}
	}
	return pods
}
