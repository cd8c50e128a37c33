package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// pendingSuccessor is a retry that this command has decided on, but whose Job it has not created yet.
type pendingSuccessor struct {
	*successor.Next
	after launch.Run
}

var errInterrupted = errors.New("this command was interrupted")

func (f *follower) stack() successor.Stack {
	return successor.Stack{Client: f.request.Client, ID: f.id}
}

// conclude decides what follows once the outcome of a run is recorded. If the run gets a successor Job, as after an
// eviction, the command goes on to follow or create that Job. Otherwise conclude reports the outcome, and done is true.
func (f *follower) conclude(ctx context.Context, run launch.Run) (done bool, err error) {
	unfinished := run.Outcome.Verdict == launch.Interrupted || run.Outcome.Verdict == launch.Failed || run.Outcome.Recoverable()
	// Nobody expects a retry after a plan has failed with an error in the configuration.
	hasPlanError := run.Op == naming.Plan && run.Outcome.Reason == string(result.ReasonConfig)
	// The outcome of a Job whose pod was not admitted already says what to do.
	hadNoPod := run.Outcome.Reason == jobmark.ReasonPodForbidden
	if hadNoPod {
		f.startProblem = ""
	}
	isRefused := run.Outcome.Verdict == launch.PlanChanged || run.Outcome.Verdict == launch.Blocked ||
		run.Outcome.Reason == string(result.ReasonPolicy)
	if isRefused && run.Owner.UID == "" {
		return true, f.finishRefused(ctx, run)
	}
	if !unfinished || hasPlanError || hadNoPod || run.Owner.UID != "" { // a controller starts its own Jobs
		return true, f.finish(ctx, run)
	}
	looking, cancel := context.WithTimeout(ctx, successor.PassTimeout)
	defer cancel()
	job, next, err := f.stack().Find(looking, run, f.watched)
	lost := successor.Cause(run.Name, run.Outcome.Reason)
	if err != nil && Transient(err) && lost != "" {
		f.Screen.Once("%v; trying again", err)
		return false, nil
	}
	if err != nil {
		return true, f.finishWithoutSuccessor(ctx, run, err)
	}
	f.isRetried = true
	f.log.takeFinalLine() // drop the runner's advice, which is for a person who has to retry by hand
	f.startProblem = ""
	if job != nil {
		f.Screen.Say("%s: job %s has taken over", lost, job.Name)
		f.request.Follow(f.id, job)
		f.object = f.request.Object
		f.turnTo(job.Name)
		return false, nil
	}
	f.Screen.Say("%s: starting the next job (retry %d of %d)", lost, next.Launch.Retry, next.Launch.Retries)
	f.request.Job = ""
	f.object = next
	f.pending = &pendingSuccessor{Next: next, after: run}
	return false, nil
}

// claimSuccessor marks the previous Job to say that its successor is about to be created. It returns an error if the
// successor must not be created after all: after an interrupt or a cancel, or if a later Job has changed the stack.
func (f *follower) claimSuccessor(ctx context.Context) error {
	if len(f.Interrupts) > 0 {
		return errInterrupted
	}
	return f.stack().Claim(ctx, f.pending.Next)
}

// refuseSuccessor reacts to a pass that has refused to create the pending successor.
func (f *follower) refuseSuccessor(ctx context.Context, d launch.Decision) (done bool, err error) {
	if d.Reason != launch.ReasonPolicy {
		return true, f.dropSuccessor(ctx, f.refusal(d))
	}
	if Transient(f.veto) {
		f.Screen.Once("%v; trying again", f.veto)
		return false, nil
	}
	return true, f.dropSuccessor(ctx, f.veto)
}

// dropSuccessor ends a command whose pending successor cannot be created.
func (f *follower) dropSuccessor(ctx context.Context, cause error) error {
	return f.finishWithoutSuccessor(ctx, f.pending.after, cause)
}

func refusalOf(cause error) successor.Refusal {
	refusal, ok := errors.AsType[*successor.Refusal](cause)
	if ok {
		return *refusal
	}
	return successor.Refusal{Why: "no further job could be started (" + cause.Error() + ")"}
}

// finishWithoutSuccessor reports how a run ended, and which command goes on. It also says why no Job follows, if the
// person could expect one.
func (f *follower) finishWithoutSuccessor(ctx context.Context, run launch.Run, cause error) error {
	refusal := refusalOf(cause)
	way := f.wayOn(ctx, run, f.incidentOf(ctx, run), refusal.Later)
	exit := f.finish(ctx, run)
	f.log.close()
	waitsForAnswer := run.Outcome.Reason == string(result.ReasonRecovery) && refusal.Later == "" // the question says why
	isOrdinaryFailure := refusal.Why == successor.WhyFailed && !f.log.wasAskedToStop
	if !waitsForAnswer && !isOrdinaryFailure {
		f.Screen.Say("the launch does not go on by itself, because %s", refusal.Why)
	}
	f.sayAll(way)
	return exit
}

const (
	// pollsPerPodCheck keeps the requests of checkPodEnds rare.
	pollsPerPodCheck = 15
	// overdueAfter is how long after the end of its grace period a deleted pod has surely ended, if its node is
	// healthy.
	overdueAfter = 2 * time.Minute
)

// checkPodEnds returns an error if the node of a deleted pod does not confirm its end. The Job would then never
// finish, and the pod may still be changing resources.
func (f *follower) checkPodEnds(ctx context.Context, run launch.Run) error {
	f.polls++
	if f.polls%pollsPerPodCheck != 0 || len(run.Pods) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, successor.PassTimeout)
	defer cancel()
	list, err := f.request.Client.CoreV1().Pods(f.id.Namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + run.Name})
	if err != nil {
		return nil // the next pass reports it
	}
	for _, pod := range list.Items {
		runs := slices.ContainsFunc(run.Pods, func(p launch.Pod) bool { return p.Name == pod.Name && !p.Ended })
		if runs && pod.DeletionTimestamp != nil && time.Since(pod.DeletionTimestamp.Time) > overdueAfter {
			return Exit{Code: result.ExitRetry, Err: fmt.Errorf("pod %s may still be running, because node %s does not confirm its end, so the launch does not go on by itself: "+
				"once that machine is off, delete the node, and run %s doctor %s",
				pod.Name, pod.Spec.NodeName, f.Screen.Captf(), f.Screen.Target(f.id))}
		}
	}
	return nil
}
