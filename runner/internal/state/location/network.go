package location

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

// networkWait is how long the runner waits for a new pod's network, which may not work until the sidecar of a service
// mesh has started.
const networkWait = time.Minute

// AwaitNetwork waits until the pod gets any answer from the API server. It is called before a root module is fetched
// from git, and again if only the root module says where the state is. Under docker it tries once, because no sidecar
// is going to start.
func (l *Location) AwaitNetwork(ctx context.Context) error {
	if (!l.run.InPod && !l.UnderDocker) || l.run.DryRun {
		return nil
	}
	cluster, err := kubernetes.Open(l.Settings, l.dir.Root)
	if err != nil {
		return nil // the state is elsewhere, or Connect reports the error
	}
	end := time.Now().Add(networkWait)
	for first := true; ; first = false {
		asking, cancel := timeout.BeforeStep(ctx, l.steps.Stop)
		_, err := cluster.Holder(asking)
		cancel()
		if err != nil && l.steps.Stop.Cause() != nil { // an interrupted request says nothing about the network
			break
		}
		unanswered, ok := errors.AsType[*url.Error](err)
		if !ok {
			return nil
		}
		if l.UnderDocker {
			return failure.New(failure.Request("", unanswered.Err).Reason, "", fmt.Errorf("the container does not reach the API server: %w", unanswered.Err))
		}
		f := failure.Request("", fmt.Errorf("the pod does not reach the API server: %w", unanswered.Err))
		if f.Reason != result.ReasonBackend || time.Now().After(end) {
			return f
		}
		if first {
			l.steps.Console.Info("waiting for the pod's network", "limit", networkWait, "error", unanswered.Err)
		}
		if !timeout.Pause(ctx, l.steps.Stop, time.Second) {
			break
		}
	}
	return failure.Interrupted(l.steps.Stop, "", "waiting for the pod's network")
}

// Ask calls the function ask, which makes requests to the cluster. After a temporary error it calls the function again,
// up to [Run.InitRetries] times. The argument doing describes the requests, for the error of a run that is stopped
// meanwhile.
func (l *Location) Ask(ctx context.Context, doing string, ask func(context.Context) error) error {
	for retries := 0; ; retries++ {
		asking, cancel := timeout.BeforeStep(ctx, l.steps.Stop)
		err := ask(asking)
		cancel()
		if err == nil {
			return nil
		}
		f := failure.Request("", err)
		mayPass := f.Reason == result.ReasonBackend && retries < l.run.InitRetries
		if !mayPass && l.steps.Stop.Cause() == nil {
			return f
		}
		if !timeout.Pause(ctx, l.steps.Stop, time.Second) {
			return failure.Interrupted(l.steps.Stop, "", doing)
		}
	}
}

// AskEarly is like [Location.Ask], for use before [Location.Connect]. It opens a client of its own for the function ask. It
// does nothing in a dry run, or if the settings known so far lead to no cluster.
func (l *Location) AskEarly(ctx context.Context, doing string, ask func(context.Context, *kubernetes.Backend) error) error {
	cluster, err := kubernetes.Open(l.Settings, l.dir.Root)
	if err != nil || l.run.DryRun {
		return nil // Connect reports the error
	}
	return l.Ask(ctx, doing, func(ctx context.Context) error { return ask(ctx, cluster) })
}
