package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/doctor"
	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// observeJobs adds to seen.Runs what the doctor needs to say how to go on.
func (cl *cluster) observeJobs(ctx context.Context, stack *inventory.Stack, seen *doctor.Observed) error {
	st, err := cl.standingOf(ctx, stack, seen.Runs)
	if err != nil {
		return err
	}
	seen.Summary = st.Summary
	seen.Details = map[string]doctor.Details{}
	for _, run := range stack.Jobs {
		seen.Details[run.Job], err = cl.detailsOf(ctx, run)
		if err != nil {
			return err
		}
	}
	seen.Approvals, err = cl.approvals(ctx, stack)
	return err
}

func (cl *cluster) detailsOf(ctx context.Context, run history.Run) (doctor.Details, error) {
	d := doctor.Details{Record: run}
	if run.Outcome == string(launch.Succeeded) || run.Outcome == history.Running {
		return d, nil
	}
	job, err := cl.client.BatchV1().Jobs(cl.namespace).Get(ctx, run.Job, metav1.GetOptions{})
	if absent.Is(err) {
		return d, nil
	}
	if err != nil {
		return d, fmt.Errorf("get job %s: %w", run.Job, err)
	}
	d.Command = relaunch.Decode(job.Annotations[jobmark.Command], launchFlags)
	secret, err := cl.secretOf(ctx, job, handover.SecretName(job.Name))
	if err != nil {
		return d, err
	}
	var record handover.Facts
	if json.Unmarshal(secret.Data[handover.DataKey], &record) == nil {
		d.Hazards = &record.Hazards
		d.Record.Commit = cmp.Or(run.Commit, record.Commit)
	}
	if !run.Asks || run.Approved != "" {
		return d, nil
	}
	plan, err := cl.secretOf(ctx, job, naming.PlanSecret(job.Name))
	if err != nil {
		return d, err
	}
	if plan.Annotations[naming.AnnotationAnswer] == plan.Annotations[naming.AnnotationPlanHash] { // a yes, whose result was lost
		d.Record.Approved = plan.Annotations[naming.AnnotationAnswer]
	}
	return d, nil
}

// secretOf returns an empty Secret unless the Job owns one of this name.
func (cl *cluster) secretOf(ctx context.Context, job *batchv1.Job, name string) (*corev1.Secret, error) {
	secret, err := cl.Secrets.Get(ctx, name, metav1.GetOptions{})
	if err != nil && !absent.Is(err) {
		return nil, fmt.Errorf("get secret %s: %w", name, err)
	}
	if err != nil || !slices.ContainsFunc(secret.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == job.UID }) {
		return &corev1.Secret{}, nil
	}
	return secret, nil
}
