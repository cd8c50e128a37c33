package locking

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// turnPoll is the pause between two looks of a run that waits for its turn.
const turnPoll = 2 * time.Second

// Namespace has the lock of a state, and the pods that work on that state. Its errors are like those of a [backend.Backend].
type Namespace interface {
	ReadPodLease(ctx context.Context) (podlease.Stored, error)
	ReplacePodLease(ctx context.Context, old podlease.Stored, next podlease.Record) error
	// CheckLock is [lock.Check] for the state.
	CheckLock(ctx context.Context, owns lock.Owns, pods lock.Pods) (lock.Finding, error)
	// Phase returns [lock.PodNotFound] for a pod that does not exist.
	Phase(ctx context.Context, pod string) (lock.PodPhase, error)
}

// Pod is the pod that the runner is in.
type Pod struct {
	Name string
	// Alone is true if the runner is PID 1 of the pod's only container. Every earlier process on this host has ended then.
	Alone bool
}

// Turn does for a run with --unlock-stale what a launcher does for its Jobs. It lets one run work on the state at a
// time, and finds the lock that the pod of an earlier run has left. The [Tracker] releases that lock, as if it
// had been handed down. The decisions are in turnverdict.go.
type Turn struct {
	namespace Namespace
	tracker   *Tracker
	pod       Pod
	run       string // the ID of this run in the record
	recorded  bool   // the record may name this run
}

// NewTurn returns the turn of the run that tracker follows.
func NewTurn(namespace Namespace, pod Pod, tracker *Tracker) *Turn {
	tracker.pods = namespace.Phase
	return &Turn{namespace: namespace, tracker: tracker, pod: pod, run: tfstate.NewUUID()}
}

// Enter returns once it is this run's turn, and its pod is on record. It comes before anything may take the lock.
func (t *Turn) Enter(ctx context.Context) error {
	steps := t.tracker.steps
	announced := ""
	for {
		start := time.Now()
		other, err := t.try(ctx)
		mayPass := failure.ReasonOf(err) == "" && steps.Budget.Left() > 0
		switch {
		case err != nil && !mayPass:
			return t.tracker.failed(step.Init, err)
		case err != nil:
			steps.Console.Warn("cannot find out whether another pod works on the state: trying again", "error", err)
		case other == "":
			return nil
		case steps.Budget.Left() == 0:
			return t.stillTaken(other)
		case other != announced:
			announced = other
			steps.Console.Info("waiting for the run of another pod", "pod", other, "for at most", steps.Budget.Left().Round(time.Second))
		}
		paused := timeout.Pause(ctx, steps.Stop, min(turnPoll, steps.Budget.Left()))
		steps.Budget.Use(time.Since(start))
		if !paused {
			return failure.Interrupted(steps.Stop, step.Init, "waiting for the run of another pod")
		}
	}
}

// try takes the turn, or returns the pod that the run has to wait for.
//
// Every write is followed by another look. If the write has lost a race, that look finds the winner. If it has won,
// that look finds a lock which the last pod took just before it died.
func (t *Turn) try(ctx context.Context) (rival string, _ error) {
	ctx, cancel := t.tracker.steps.Stop.Context(ctx)
	defer cancel()
	for {
		stored, seen, err := t.look(ctx)
		if err != nil {
			return "", err
		}
		if other := seen.rival(t.tracker.stale); other != "" {
			t.tracker.saw(&seen.lock.Lock.Info)
			return other, nil
		}
		if stored.Run == t.run {
			t.handDown(seen.lock)
			return "", nil
		}
		t.recorded = true
		err = t.namespace.ReplacePodLease(ctx, stored, podlease.Record{Run: t.run, Pod: t.pod.Name, Earlier: seen.earlier()})
		lostRace := apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err)
		if err != nil && !lostRace {
			return "", err
		}
	}
}

// look reads the record, then the lock, and then the pods that they name.
func (t *Turn) look(ctx context.Context) (stored podlease.Stored, seen others, err error) {
	stored, err = t.namespace.ReadPodLease(ctx)
	if err != nil {
		return stored, seen, err
	}
	seen.record = stored.Record
	if stored.Run == t.run {
		seen.record = podlease.Record{Earlier: stored.Earlier}
	}
	seen.lock, err = t.namespace.CheckLock(ctx, seen.record.Has, t.phase)
	if err == nil && seen.record.Pod != "" {
		seen.phase, err = t.phase(ctx, seen.record.Pod)
	}
	return stored, seen, err
}

// phase answers for another run on a host. If that is this run's own pod, as after a restart of its container,
// the pod's phase says nothing.
func (t *Turn) phase(ctx context.Context, pod string) (lock.PodPhase, error) {
	switch {
	case pod != t.pod.Name:
		return t.namespace.Phase(ctx, pod)
	case t.pod.Alone:
		return lock.PodFailed, nil
	}
	return lock.PodRunning, nil
}

// handDown tells the tracker to release the lock, if that is stale.
func (t *Turn) handDown(found lock.Finding) {
	t.tracker.saw(nil)
	if found.Verdict != lock.Stale {
		return
	}
	log := t.tracker.steps.Console
	if given := t.tracker.stale; given != "" && given != found.Lock.ID() {
		log.Info("the lock of --force-unlock is gone", "id", given)
	}
	log.Info("an earlier run left the state locked, and has ended: releasing its lock first", "holder", found.Lock.Info.String())
	t.tracker.stale = found.Lock.ID()
}

// stillTaken offers no ID for --force-unlock: the runner of a living pod may still write the state.
func (t *Turn) stillTaken(pod string) error {
	return failure.New(result.ReasonLocked, step.Init, fmt.Errorf("pod %s still has the state after --lock-timeout %s: try again when that pod has ended; "+
		"if it has outlived its runner, as with a sidecar, delete that pod without --force, and the next run releases the lock", pod, t.tracker.steps.Budget.Total))
}

// Leave ends the run's turn. A pod that may have left the lock stays on record.
func (t *Turn) Leave(ctx context.Context) {
	if !t.recorded {
		return
	}
	if err := t.leave(ctx); err != nil {
		t.tracker.steps.Console.Warn("the end of this run could not be recorded: the next run waits until this pod has ended", "error", err)
	}
}

func (t *Turn) leave(ctx context.Context) error {
	ctx, cancel := timeout.AfterStep(ctx, t.tracker.steps.Stop)
	defer cancel()
	stored, err := t.namespace.ReadPodLease(ctx)
	if err != nil || stored.Run != t.run {
		return err
	}
	holder, err := t.tracker.backend.Holder(ctx)
	if err != nil {
		return err
	}
	return t.namespace.ReplacePodLease(ctx, stored, afterTurn(stored.Record, holder, t.tracker.mayHaveLeft()))
}
