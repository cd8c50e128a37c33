package wait

import (
	"context"
	"slices"
	"time"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
)

// lookAtWorkloads reads the statuses of those of the workloads that are still open.
func (w *Waiter) lookAtWorkloads(ctx context.Context, workloads []*workload) (Look, error) {
	open := slices.DeleteFunc(slices.Clone(workloads), func(load *workload) bool { return !load.isOpen() })
	if len(open) == 0 {
		return Look{}, nil
	}
	var changes []object.Change
	for _, load := range open {
		changes = append(changes, load.Change)
	}
	now := time.Now()
	finder := &search.Search{Dir: w.Dir, Steps: w.Steps, Runtime: w.Runtime}
	statuses, err := finder.Statuses(ctx, changes)
	if err != nil {
		return Look{}, err
	}
	for _, load := range open {
		load.see(statuses[load.Address], now)
		statuses[load.Address] = load.status
	}
	return Look{Statuses: statuses}, nil
}
