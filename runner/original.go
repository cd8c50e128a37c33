package runner

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// refuseCopy ends the run of a pod that is a copy, or whose Job is one. It comes before the backend is connected,
// so that a copy neither releases a lock nor overwrites the log and the result of its original.
func refuseCopy(ctx context.Context, s *setup, o Options) error {
	getenv := func(name string) string { return input.Getenv(s.host.Environ, name) }
	pod := original.Pod{Name: getenv(original.EnvPodName), UID: types.UID(getenv(original.EnvPodUID)), Job: o.JobName, JobUID: types.UID(o.JobUID)}
	if pod.UID == "" || pod.Job == "" || o.DryRun {
		return nil // no launcher has created the Job
	}
	cluster, err := kubernetes.Open(s.settings, workdir.At(o.Workdir).Root)
	if err != nil {
		return nil // connect reports the error
	}
	for retries := 0; ; retries++ {
		asking, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
		err := cluster.ClaimJob(asking, getenv(original.EnvPodNamespace), pod)
		cancel()
		if errors.Is(err, kubernetes.ErrUnrecorded) { // the pod itself is known to be no copy
			s.steps.Console.Warn("a copy of this pod may not be recognised", "error", err)
			return nil
		}
		if err == nil {
			return nil
		}
		f := failure.Request("", err)
		mayPass := f.Reason == result.ReasonBackend && retries < o.InitRetries
		if !mayPass && s.steps.Stop.Cause() == nil {
			return f
		}
		if !timeout.Pause(ctx, s.steps.Stop, time.Second) {
			return failure.Interrupted(s.steps.Stop, "", "checking that the pod is no copy")
		}
	}
}
