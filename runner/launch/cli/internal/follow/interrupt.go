package follow

import (
	"context"
	"fmt"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/result"
)

// pause waits for the next pass. After an interrupt it asks what to do.
func (f *follower) pause(ctx context.Context) (done bool, err error) {
	select {
	case <-ctx.Done():
		return true, ctx.Err()
	case <-f.Interrupts:
		return f.interrupted(ctx)
	case <-time.After(f.Poll):
		return false, nil
	}
}

// interrupted leaves the Job running, unless the person chooses to stop it.
func (f *follower) interrupted(ctx context.Context) (bool, error) {
	switch {
	case f.job == "" && f.waited:
		f.Screen.Say("no job was created; its leases expire in %s", lease.Grace)
		return true, Exit{Code: result.ExitRetry}
	case f.job == "":
		f.Screen.Say("no job was created")
		return true, Exit{Code: result.ExitRetry}
	}
	if f.Terminal && f.ask() {
		return false, f.stopJob(ctx)
	}
	f.Screen.Say("job %s continues: %s follows it again", f.job, f.attachCommand())
	return true, Exit{Code: result.ExitRetry}
}

// ask asks whether to stop the Job. A second interrupt or no answer means no.
func (f *follower) ask() bool {
	f.Screen.AskStop(f.job)
	line, answered := f.readLine(nil)
	answer := strings.ToLower(strings.TrimSpace(line))
	stop := answer == "s" || answer == "stop"
	if answered && !stop && answer != "" && answer != "w" && answer != "watch" {
		f.Screen.Say("%q is neither stop nor watch: the job is not stopped", answer)
	}
	f.stopped = f.stopped || stop
	return stop
}

// stopJob deletes the Job's pods, which then end within their grace period. The Job stays, and so
// does its result. A Job without a pod is deleted itself.
func (f *follower) stopJob(ctx context.Context) error {
	namespace := f.id.Namespace
	pods := f.request.Client.CoreV1().Pods(namespace)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + f.job})
	if err != nil {
		return fmt.Errorf("stop job %s: %w", f.job, err)
	}
	if len(list.Items) == 0 {
		err := f.request.Client.BatchV1().Jobs(namespace).Delete(ctx, f.job, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)})
		if err != nil {
			return fmt.Errorf("stop job %s: %w", f.job, err)
		}
		return Exit{Code: result.ExitRetry, Err: fmt.Errorf("job %s had not started: it was deleted", f.job)}
	}
	for i := range list.Items {
		if err := pods.Delete(ctx, list.Items[i].Name, metav1.DeleteOptions{}); err != nil && !absent.Is(err) {
			return fmt.Errorf("stop job %s: %w", f.job, err)
		}
	}
	f.Screen.Say("job %s was told to stop", f.job)
	return nil
}
