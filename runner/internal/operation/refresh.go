package operation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/runtime"
)

// refresh runs the operation of that name, and sums it up. The runtime would call it an apply without changes.
func (o *Operation) refresh(ctx context.Context, c step.Command) error {
	c.NoSummary = true
	out, forgotten, err := o.runReading(ctx, c)
	if err != nil {
		return err
	}
	changed := 0
	for _, action := range out.Output.Drifted {
		if action == plan.Update {
			changed++
		}
	}
	o.Steps.Console.Info("refresh", "changed", changed, "forgotten", len(forgotten))
	o.warnOfForgotten(forgotten)
	o.Steps.Report.Refreshed(fmt.Sprintf("%d changed outside, %d forgotten", changed, len(forgotten)))
	return nil
}

// runReading runs a plan or a refresh, and returns the objects that it has not found, according to its events.
func (o *Operation) runReading(ctx context.Context, c step.Command) (out step.Outcome, gone []string, err error) {
	lostIDs := map[string]int{} // a deposed object has no event of drift, but its read ends without its ID
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		switch {
		case e.Hook == nil || e.Hook.IDValue == "":
		case e.Refreshes():
			lostIDs[e.Hook.Resource.Addr]++
		case e.Type == "refresh_complete":
			lostIDs[e.Hook.Resource.Addr]--
		}
	})
	if out, err = o.run(ctx, c); err != nil {
		return out, nil, err
	}
	for address, action := range out.Output.Drifted {
		if action == plan.Delete {
			gone = append(gone, address)
			lostIDs[address]--
		}
	}
	for address, n := range lostIDs {
		if n > 0 {
			gone = append(gone, address+" (deposed)")
		}
	}
	slices.Sort(gone)
	return out, gone, nil
}

func (o *Operation) warnOfForgotten(addresses []string) {
	if len(addresses) > 0 {
		o.Steps.Console.Warn("the state has forgotten what the refresh did not find: " + strings.Join(addresses, ", "))
	}
}
