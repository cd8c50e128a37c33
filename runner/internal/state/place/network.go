package place

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// networkWait is how long a new pod may be without its network, as it is until the sidecar of a mesh has started.
const networkWait = time.Minute

// AwaitNetwork returns once a pod gets any answer from the API server. It comes before a root is fetched from git, and
// again if only the root names the state. Under docker it asks once, because no sidecar is going to start.
func (p *Place) AwaitNetwork(ctx context.Context) error {
	if (!p.run.InPod && !p.UnderDocker) || p.run.DryRun {
		return nil
	}
	cluster, err := kubernetes.Open(p.Settings, p.dir.Root)
	if err != nil {
		return nil // the state is elsewhere, or Connect reports the error
	}
	end := time.Now().Add(networkWait)
	for first := true; ; first = false {
		asking, cancel := timeout.BeforeStep(ctx, p.steps.Stop)
		_, err := cluster.Holder(asking)
		cancel()
		if err != nil && p.steps.Stop.Cause() != nil { // a request that is cut off says nothing about the network
			break
		}
		unanswered, ok := errors.AsType[*url.Error](err)
		if !ok {
			return nil
		}
		if p.UnderDocker {
			return failure.New(failure.Request("", unanswered.Err).Reason, "", fmt.Errorf("the container does not reach the API server: %w", unanswered.Err))
		}
		f := failure.Request("", fmt.Errorf("the pod does not reach the API server: %w", unanswered.Err))
		if f.Reason != result.ReasonBackend || time.Now().After(end) {
			return f
		}
		if first {
			p.steps.Console.Info("waiting for the pod's network", "limit", networkWait, "error", unanswered.Err)
		}
		if !timeout.Pause(ctx, p.steps.Stop, time.Second) {
			break
		}
	}
	return failure.Interrupted(p.steps.Stop, "", "waiting for the pod's network")
}

// Ask makes requests to the cluster, and repeats them as often as init after an error that may pass. doing names
// them for a run that is stopped meanwhile.
func (p *Place) Ask(ctx context.Context, doing string, ask func(context.Context) error) error {
	for retries := 0; ; retries++ {
		asking, cancel := timeout.BeforeStep(ctx, p.steps.Stop)
		err := ask(asking)
		cancel()
		if err == nil {
			return nil
		}
		f := failure.Request("", err)
		mayPass := f.Reason == result.ReasonBackend && retries < p.run.InitRetries
		if !mayPass && p.steps.Stop.Cause() == nil {
			return f
		}
		if !timeout.Pause(ctx, p.steps.Stop, time.Second) {
			return failure.Interrupted(p.steps.Stop, "", doing)
		}
	}
}

// AskEarly is [Place.Ask] before the place is connected. It asks nothing if the settings so far lead to no cluster.
func (p *Place) AskEarly(ctx context.Context, doing string, ask func(context.Context, *kubernetes.Backend) error) error {
	cluster, err := kubernetes.Open(p.Settings, p.dir.Root)
	if err != nil || p.run.DryRun {
		return nil // Connect reports the error
	}
	return p.Ask(ctx, doing, func(ctx context.Context) error { return ask(ctx, cluster) })
}
