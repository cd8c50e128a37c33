package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/result"
)

// ask asks whether to stop the Job. A second interrupt or no answer means no.
func (f *follower) ask() bool {
	fmt.Fprintf(f.Err, "\nstop job %s, which saves its state and releases its lock, or only stop watching it? [stop/watch] ", f.job)
	line, answered := f.readLine(nil)
	answer := strings.ToLower(strings.TrimSpace(line))
	stop := answer == "s" || answer == "stop"
	if answered && !stop && answer != "" && answer != "w" && answer != "watch" {
		f.say("%q is neither stop nor watch: the job is not stopped", answer)
	}
	f.stopped = f.stopped || stop
	return stop
}

// readLine returns what the person types, or false after an interrupt or once it is too late. A line
// that comes afterwards answers the next question, so there is only one reader.
func (f *follower) readLine(late <-chan time.Time) (line string, answered bool) {
	if f.typed == nil {
		f.typed = make(chan string, 1)
		go func(typed chan<- string) {
			line, _ := f.keyboard.ReadString('\n')
			typed <- line
		}(f.typed)
	}
	select {
	case line = <-f.typed:
		f.typed = nil
		return line, true
	case <-f.Interrupts:
	case <-late:
	}
	fmt.Fprintln(f.Err)
	return "", false
}

// stopJob deletes the Job's pods, which then end within their grace period. The Job stays, and so
// does its result. A Job without a pod is deleted itself.
func (f *follower) stopJob(ctx context.Context) error {
	namespace := f.object.Identity().Namespace
	pods := f.client.CoreV1().Pods(namespace)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + f.job})
	if err != nil {
		return fmt.Errorf("stop job %s: %w", f.job, err)
	}
	if len(list.Items) == 0 {
		err := f.client.BatchV1().Jobs(namespace).Delete(ctx, f.job, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)})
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
	f.say("job %s was told to stop", f.job)
	return nil
}

// requestFailed reports whether err comes from a request without a response.
func requestFailed(err error) bool {
	return errors.As(err, new(*url.Error)) || errors.As(err, new(*net.OpError))
}
