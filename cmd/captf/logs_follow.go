package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/table"
)

// podPoll is the interval at which logs -f looks whether a pod has started.
const podPoll = time.Second

// awaitPod waits until the pod of a run is running, and returns its name. If the run ends first, the name is empty.
// Between two looks for the pod, it calls the function reread to get the run's current status.
func (a *app) awaitPod(ctx context.Context, cl *cluster, run runView, reread func() (runView, error)) (string, runView, error) {
	ofJob := metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + run.Job}
	for first := true; run.Outcome == history.Running; first = false {
		pods, err := cl.client.CoreV1().Pods(cl.namespace).List(ctx, ofJob)
		if err != nil {
			return "", run, fmt.Errorf("find the pod of job %s: %w", run.Job, err)
		}
		for _, pod := range pods.Items {
			if pod.Status.Phase == corev1.PodRunning {
				return pod.Name, run, nil
			}
		}
		if first {
			a.note("waiting for the pod of job " + run.Job)
		}
		select {
		case <-ctx.Done():
			return "", run, ctx.Err()
		case <-time.After(podPoll):
		}
		run, err = reread()
		if err != nil {
			return "", run, err
		}
	}
	return "", run, nil
}

// followPod prints the log of a pod until its runner ends, or the user interrupts.
func (a *app) followPod(ctx context.Context, cl *cluster, pod, container string) error {
	options := &corev1.PodLogOptions{Container: container, Follow: true}
	stream, err := cl.client.CoreV1().Pods(cl.namespace).GetLogs(pod, options).Stream(ctx)
	if err != nil {
		return fmt.Errorf("the log of pod %s cannot be followed: %w; leave out -f for the saved log", pod, err)
	}
	defer stream.Close()
	lines := bufio.NewReader(stream)
	for {
		line, readErr := lines.ReadString('\n')
		if line != "" {
			if _, err := fmt.Fprintln(a.streams.Out, table.Printable(strings.TrimSuffix(line, "\n"))); err != nil {
				return err
			}
		}
		if readErr == io.EOF || ctx.Err() != nil {
			return nil
		}
		if readErr != nil {
			return fmt.Errorf("the log of pod %s has broken off: %w; run this command again", pod, readErr)
		}
	}
}
