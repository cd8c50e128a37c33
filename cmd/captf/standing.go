package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/kube/podstart"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
)

// standing is the current condition of a stack: its last runs, and what it needs from a person. captf status and captf
// doctor both use it.
type standing struct {
	history.Summary
	// destroyed is when the state was deleted, if there is no new one.
	destroyed time.Time
	// problem says why the history cannot be read, and is empty if it can. With a problem, the other fields are based
	// on the Jobs alone.
	problem string
	// stopped has the facts about a run that has stopped unfinished, and is nil if there is none. unread has an error
	// for each of those facts that could not be read.
	stopped *next.Facts
	unread  []error
}

// standingOf works out the condition of a stack from its history, its Jobs and their pods. The parameter judged has the
// outcomes of Jobs that have ended but are not recorded yet, as [cluster.judgeUnrecorded] returns them.
func (cl *cluster) standingOf(ctx context.Context, s *inventory.Stack, judged []launch.Run) (st standing, err error) {
	var digest history.History
	if s.History != nil {
		digest, err = history.DecodeDigest(*s.History)
		if err != nil {
			st.problem = fmt.Sprintf("secret %s: %v", s.History.Name, err)
		}
	}
	h, err := cl.withPods(ctx, s.Object.Namespace, digest.WithJobs(s.Jobs))
	if err != nil {
		return st, err
	}
	takeOutcomes(h.Runs, judged)
	takeOutcomes(s.Jobs, judged)
	if err := cl.markByPods(ctx, s, h.Runs); err != nil {
		return st, err
	}
	st.Summary = history.Summarize(h.Runs, s.Jobs)
	if st.Waits == history.Restore && s.History != nil {
		whole, err := cl.wholeHistory(ctx, *s.History)
		if err != nil {
			return st, err
		}
		whole.Settle(s.Jobs)
		st.Summary = history.Summarize(h.Runs, s.Jobs)
	}
	if len(s.Chunks) == 0 && !h.Destroyed.IsZero() {
		st.destroyed = h.Destroyed
		st.Summary = history.Summary{Last: st.Last}
	}
	if st.Incident == nil {
		cl.addRefusal(ctx, s, &st, judged)
		return st, nil
	}
	st.stopped, st.unread = cl.factsOf(ctx, s, *st.Incident, judged)
	if !st.stopped.Managed() {
		st.Waits = st.stopped.Step(next.Words{}).Waits
	}
	return st, nil
}

// addRefusal treats a launch that a safeguard has refused as a stopped run, because only a new plan gets past that. It
// skips a Job that captf launch has not started, whose owner approves plans in another way.
func (cl *cluster) addRefusal(ctx context.Context, s *inventory.Stack, st *standing, judged []launch.Run) {
	if st.Cause == nil || !st.Cause.NeedsReview() || st.Cause.Plain != nil {
		return
	}
	facts, unread := cl.factsOf(ctx, s, history.Incident{Run: st.Cause}, judged)
	if command := facts.Jobs[st.Cause.UID].Command; command == nil || command.GuardsDeletes() {
		return
	}
	st.stopped, st.unread = facts, unread
	st.Waits = facts.Step(next.Words{}).Waits
}

// wholeHistory reads a stack's complete history from its Secret. It uses a list with a field selector, because a user
// of captf status may lack the right to get Secrets. A missing or damaged history is returned as an empty one.
func (cl *cluster) wholeHistory(ctx context.Context, secret metav1.ObjectMeta) (history.History, error) {
	list, err := cl.client.CoreV1().Secrets(secret.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + secret.Name})
	if err != nil || len(list.Items) == 0 {
		return history.History{}, err
	}
	whole, _ := history.Decode(list.Items[0].Data)
	return whole, nil
}

func (cl *cluster) readerOf(s *inventory.Stack) next.Reader {
	return next.Reader{Client: cl.client, Namespace: s.Object.Namespace, Suffix: s.Suffix, FlagsOf: launchFlags}
}

func (cl *cluster) factsOf(ctx context.Context, s *inventory.Stack, in history.Incident, judged []launch.Run) (*next.Facts, []error) {
	facts, unread := cl.readerOf(s).Read(ctx, in)
	facts.Judged = judged
	return &facts, unread
}

// markByPods sets the reason of each running Job whose pod is being deleted or cannot start, both in s.Jobs and in
// runs. It does nothing for a user who may not list pods.
func (cl *cluster) markByPods(ctx context.Context, s *inventory.Stack, runs []history.Run) error {
	for i, job := range s.Jobs {
		if job.Outcome != history.Running {
			continue
		}
		pods, err := cl.client.CoreV1().Pods(s.Object.Namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.ControllerUidLabel + "=" + job.UID})
		if apierrors.IsForbidden(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("list the pods of job %s: %w", job.Job, err)
		}
		for _, pod := range pods.Items {
			if pod.DeletionTimestamp != nil {
				job.Reason = history.ReasonStopping
			} else if obstacle, _ := podstart.Obstacle(&pod); obstacle != "" && pod.Status.Phase == corev1.PodPending {
				job.Reason, job.Message = history.ReasonPending, obstacle
			}
		}
		s.Jobs[i] = job
		for j, r := range runs {
			if r.UID == job.UID && r.Outcome == history.Running {
				runs[j].Reason, runs[j].Message = job.Reason, job.Message
			}
		}
	}
	return nil
}

// judgeUnrecorded returns the stack's Jobs with the outcomes that a launcher would record, if any Job has ended while
// no launcher was watching. It returns nil if there is no such Job, or if the user may not read their pods.
func (cl *cluster) judgeUnrecorded(ctx context.Context, s *inventory.Stack) ([]launch.Run, error) {
	if !slices.ContainsFunc(s.Jobs, history.Run.Unrecorded) {
		return nil, nil
	}
	runs, err := cl.in(s.Object.Namespace).Look(ctx, s.Object)
	if apierrors.IsForbidden(err) {
		return nil, nil
	}
	return runs, err
}

// takeOutcomes fills in the outcome of each run that has ended but is not recorded yet. It takes the outcome from the
// same Job in the list judged, which comes from [cluster.judgeUnrecorded].
func takeOutcomes(runs []history.Run, judged []launch.Run) {
	for _, r := range judged {
		i := slices.IndexFunc(runs, func(job history.Run) bool { return job.UID == string(r.UID) && job.Unrecorded() })
		if i < 0 || r.Outcome == nil {
			continue
		}
		next.SetOutcome(&runs[i], *r.Outcome)
	}
}
