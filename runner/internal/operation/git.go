package operation

import (
	"context"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// gitGuard ends an apply or its plan if a program of the root module asks git about the repository, and git cannot
// answer, now or during the apply. An approval does not override this, because a plan does not show what a provisioner
// gets from git.
func gitGuard() guard {
	return guard{
		subject: "a question to git that has no answer",
		ops:     []naming.Op{naming.Apply, naming.Plan},
		finds:   func(_ context.Context, o *Operation) need { return needsAnyPlan.when(o.Found.Git != nil) },
		watch:   traceGit,
		judge:   judgeGit,
	}
}

func traceGit(o *Operation, c *step.Command) (end func() error) {
	if o.Found.Git == nil {
		return func() error { return nil }
	}
	env, check := o.Found.Git.Trace()
	c.Override = slices.Concat(c.Override, env)
	return check
}

func judgeGit(ctx context.Context, o *Operation, p *madePlan) (v verdict, err error) {
	watch := o.Found.Git
	if watch == nil || len(watch.Suspects) == 0 {
		return v, nil
	}
	shown, err := p.read(ctx)
	if err != nil {
		return v, err
	}
	for _, suspect := range watch.Suspects {
		runsLater := slices.ContainsFunc(shown.ResourceChanges, func(rc *tfjson.ResourceChange) bool { return starts(rc, suspect) })
		isInstance := func(r *tfjson.StateResource) bool { return address.WithoutKeys(r.Address) == suspect.Address }
		ranUnseen := suspect.IsData && watch.IsBlind && slices.ContainsFunc(plan.Prior(shown), isInstance)
		if runsLater || ranUnseen {
			return v, watch.Refusal(suspect)
		}
	}
	return v, nil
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
