package step

import (
	"context"

	"github.com/captf/captf-runner/runner/runtime"
)

// Relay serves the state to a command, in place of the backend that init has configured.
type Relay interface {
	// Begin sends the next command to the relay. Call end once that has ended. It waits for a request that is still
	// open, adds the errors of failed requests to the output, and gives the next command its own backend again.
	Begin(context.Context) (end func(*runtime.Output) error)
	// FallBack reports whether no runtime has made a request so far. If so, later commands go without the relay.
	FallBack() bool
}

func (r *Runner) beginRelay(ctx context.Context, c Command) (end func(*runtime.Output)) {
	if c.Relay == nil {
		return func(*runtime.Output) {}
	}
	endRelay := c.Relay.Begin(ctx)
	return func(out *runtime.Output) {
		if err := endRelay(out); err != nil { // what the command has done still counts
			r.Console.Warn("later commands of this run will not reach the state", "error", err)
		}
	}
}

// failedBeforePlan reports whether a command has failed by itself, before it announced or changed anything.
func (o Outcome) failedBeforePlan() bool {
	out := o.Output
	return o.Failure != nil && o.Exit.Code == 1 && out.PlannedCounts == nil && len(out.Planned) == 0 && len(out.Changes) == 0
}
