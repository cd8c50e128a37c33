package runner

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// networkWait is how long a new pod may be without its network, as it is until the sidecar of a mesh has started.
const networkWait = time.Minute

func (s *setup) inPod() bool { return s.getenv("KUBERNETES_SERVICE_HOST") != "" }

// awaitNetwork returns once a pod gets any answer from the API server. It comes before a root is fetched from git, and
// again if only the root names the state.
func awaitNetwork(ctx context.Context, s *setup, o Options) error {
	if !s.inPod() || o.DryRun {
		return nil
	}
	cluster, err := kubernetes.Open(s.settings, workdir.At(o.Workdir).Root)
	if err != nil {
		return nil // the state is elsewhere, or connect reports the error
	}
	end := time.Now().Add(networkWait)
	for first := true; ; first = false {
		asking, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
		_, err := cluster.Holder(asking)
		cancel()
		unanswered, ok := errors.AsType[*url.Error](err)
		if !ok {
			return nil
		}
		f := failure.Request("", fmt.Errorf("the pod does not reach the API server: %w", unanswered.Err))
		if f.Reason != result.ReasonBackend || time.Now().After(end) {
			return f
		}
		if first {
			s.steps.Console.Info("waiting for the pod's network", "limit", networkWait, "error", unanswered.Err)
		}
		if !timeout.Pause(ctx, s.steps.Stop, time.Second) {
			return failure.Interrupted(s.steps.Stop, "", "waiting for the pod's network")
		}
	}
}

// askCluster makes requests before init, and repeats them as often as init after an error that may pass. doing names
// them for a run that is stopped meanwhile.
func (s *setup) askCluster(ctx context.Context, doing string, ask func(context.Context) error) error {
	for retries := 0; ; retries++ {
		asking, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
		err := ask(asking)
		cancel()
		if err == nil {
			return nil
		}
		f := failure.Request("", err)
		mayPass := f.Reason == result.ReasonBackend && retries < s.request.InitRetries
		if !mayPass && s.steps.Stop.Cause() == nil {
			return f
		}
		if !timeout.Pause(ctx, s.steps.Stop, time.Second) {
			return failure.Interrupted(s.steps.Stop, "", doing)
		}
	}
}
