package wait

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

// lookAtWorkloads reads the status of each workload that is not yet known to be ready or failed.
func (w *Waiter) lookAtWorkloads(ctx context.Context, workloads []*workload) (Look, error) {
	open := slices.DeleteFunc(slices.Clone(workloads), func(load *workload) bool { return !load.isOpen() })
	now := time.Now()
	statuses, err := w.askProvider(ctx, open)
	if err != nil {
		return Look{}, err
	}
	for _, load := range open {
		status := statuses[load.Address]
		if status.Phase == provider.Unread && w.GetObject != nil {
			status = cmp.Or(w.askOwnCluster(ctx, load), status)
		}
		load.see(status, now)
		statuses[load.Address] = load.status
	}
	return Look{Statuses: statuses}, nil
}

// askProvider reads the statuses of workloads through their provider, by making a plan with a data source for each. It
// skips the workloads that [Waiter.askOwnCluster] has already found in the runner's own cluster.
func (w *Waiter) askProvider(ctx context.Context, workloads []*workload) (map[string]provider.Status, error) {
	var changes []*object.Change // each workload keeps its provider's key for the next look
	for _, load := range workloads {
		if !load.inOwnCluster {
			changes = append(changes, &load.Change)
		}
	}
	finder := &search.Search{Dir: w.Dir, Steps: w.Steps, Runtime: w.Runtime, Pull: w.Pull}
	return finder.Statuses(ctx, changes)
}

// askOwnCluster reads a workload's status with the runner's own client. It is the fallback for the provider's data
// source, which needs a cluster-wide permission that an apply does not need. It returns the zero Status until a
// matching UID has shown that the workload is in the runner's cluster.
func (w *Waiter) askOwnCluster(ctx context.Context, load *workload) provider.Status {
	ctx, cancel := timeout.BeforeStep(ctx, w.Steps.Stop)
	defer cancel()
	path, plural := provider.CollectionOf(load.Type, load.Before).Resource()
	data, err := w.GetObject(ctx, path, plural, load.Before["metadata.0.namespace"], load.Before["metadata.0.name"])
	var live object.Attributes
	if err == nil {
		err = json.Unmarshal(data, &live)
	}
	switch {
	case apierrors.IsForbidden(err):
		return provider.Status{}
	case err != nil && !absent.Is(err):
		return provider.Status{Phase: provider.Unanswered, Text: err.Error()}
	case err == nil && provider.IsLiveObject(load.Before, live):
		load.inOwnCluster = true
	}
	if !load.inOwnCluster {
		return provider.Status{}
	}
	return load.wait.Status(load.Before, load.After, live)
}
