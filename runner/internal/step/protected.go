package step

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// ExplainProtected names the arguments that force the replacement of each resource whose prevent_destroy has ended a
// plan. It does not print the diff: that plan lacks whatever depends on those resources, and with it some of the marks
// by which values are masked.
func (r *Runner) ExplainProtected(ctx context.Context, planned Outcome, file string) {
	// without a diff, Terraform 1.5 may have saved no plan
	if planned.Failure == nil || planned.Output.Diff == "" || planned.Output.Protected() == nil {
		return
	}
	shown, err := r.ShowPlan(ctx, file)
	if err != nil { // the plan's own failure matters more
		return
	}
	for _, c := range shown.ResourceChanges {
		if c == nil || c.Change == nil || !slices.Contains(planned.Output.Protected(), c.Address) {
			continue
		}
		var names []string
		for _, path := range c.Change.ReplacePaths {
			if steps, _ := path.([]any); len(steps) > 0 { // a later step may be a secret key of a map
				names = append(names, fmt.Sprint(steps[0]))
			}
		}
		if len(names) > 0 {
			why := c.Address + ": these arguments force a replacement: " + strings.Join(slices.Compact(names), ", ")
			r.Console.Relay(why, true)
			planned.Failure.Tail += "\n" + why
		}
	}
}
