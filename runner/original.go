package runner

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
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
	return s.askCluster(ctx, "checking that the pod is no copy", func(ctx context.Context) error {
		err := cluster.ClaimJob(ctx, getenv(original.EnvPodNamespace), pod)
		if errors.Is(err, kubernetes.ErrUnrecorded) { // the pod itself is known to be no copy
			s.steps.Console.Warn("a copy of this pod may not be recognised", "error", err)
			return nil
		}
		return err
	})
}
