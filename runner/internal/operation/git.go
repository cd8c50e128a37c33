package operation

import (
	"context"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// WatchGit makes each plan of the operation fail if a question to git has no answer, or will have none in its apply. An
// apply that would save no plan gets one here, which it does not use: a data source may open a tunnel that ends with its
// command. Call it after [Operation.Recover].
func (o *Operation) WatchGit(ctx context.Context, watch *input.GitWatch) error {
	o.Runtime = gitWatcher{o.Runtime, watch, o.Dir.Plan(), o.Steps}
	if o.Op != naming.Apply || o.Approval.needsPlan() {
		return nil
	}
	planning := Request{Op: naming.Drift}.commands(o.Dir)[0]
	planning.Quiet = true
	_, err := o.run(ctx, planning)
	return err
}

type gitWatcher struct {
	command.Runtime
	watch *input.GitWatch
	plan  string
	steps *step.Runner
}

func (g gitWatcher) Run(ctx context.Context, c step.Command) (step.Outcome, error) {
	if c.Name != step.Plan {
		return g.Runtime.Run(ctx, c)
	}
	env, check := g.watch.Trace()
	c.Override = slices.Concat(c.Override, env)
	out, err := g.Runtime.Run(ctx, c)
	if unanswered := check(); err == nil {
		err = unanswered
	}
	if err != nil || len(g.watch.Suspects) == 0 {
		return out, err
	}
	shown, err := g.steps.ShowPlan(ctx, g.plan)
	if err != nil {
		return out, err
	}
	for _, suspect := range g.watch.Suspects {
		runsLater := slices.ContainsFunc(shown.ResourceChanges, func(rc *tfjson.ResourceChange) bool { return starts(rc, suspect) })
		ranUnseen := suspect.IsData && g.watch.IsBlind && shown.PriorState != nil && shown.PriorState.Values != nil && has(shown.PriorState.Values.RootModule, suspect.Address)
		if runsLater || ranUnseen {
			return out, g.watch.Refusal(suspect)
		}
	}
	return out, nil
}

// has reports whether a module, or one below it, has an instance of the resource or data source at an address without keys.
func has(m *tfjson.StateModule, at string) bool {
	return m != nil && (slices.ContainsFunc(m.Resources, func(r *tfjson.StateResource) bool { return r != nil && address.WithoutKeys(r.Address) == at }) ||
		slices.ContainsFunc(m.ChildModules, func(child *tfjson.StateModule) bool { return has(child, at) }))
}

// starts reports whether the apply of a change starts a program.
func starts(rc *tfjson.ResourceChange, c usage.Command) bool {
	if rc == nil || rc.Change == nil || address.WithoutKeys(rc.Address) != c.Address {
		return false
	}
	if c.AtDestroy {
		return slices.Contains(rc.Change.Actions, tfjson.ActionDelete)
	}
	return rc.Change.Actions.Read() || slices.Contains(rc.Change.Actions, tfjson.ActionCreate)
}
