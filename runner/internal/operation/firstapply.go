package operation

import (
	"context"
	"fmt"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// firstApplyGuard is for a stack that has not applied yet, but finds resources in its root module's own backend. Changing
// them needs an approval, because that state might belong to a stack of another namespace or cluster, which no run can see.
func firstApplyGuard() guard {
	return guard{
		subject: "the resources of another stack",
		ops:     []naming.Op{naming.Apply, naming.Destroy},
		finds:   func(_ context.Context, o *Operation) need { return needsAnyPlan.when(mayOnlyAdd(o)) },
		judge:   judgeFirstApply,
	}
}

// mayOnlyAdd reports whether the run must leave the existing resources alone. That holds only for the Jobs of captf
// launch, which are recognised by their handover. The owner of any other Job might have no way to approve a plan.
func mayOnlyAdd(o *Operation) bool {
	return o.Found.StateMayBeForeign && o.Handover != nil && !o.Approval.isRequired()
}

func judgeFirstApply(ctx context.Context, o *Operation, p *madePlan) (v verdict, err error) {
	if !mayOnlyAdd(o) {
		return v, nil
	}
	changes, err := p.changes(ctx)
	if err != nil {
		return v, err
	}
	if touched := touchedExisting(changes); len(touched) > 0 {
		v.refusal = &failure.Error{Kind: result.KindBlocked, Step: "plan", Err: fmt.Errorf(
			"nothing was changed, because this stack has not applied yet, and the plan changes resources that its backend already has, "+
				"which may be another stack's: check the backend's settings; at stake: %s", firstOf(touched))}
	}
	return v, nil
}

// touchedExisting returns the addresses of the state's resources that a plan updates, deletes, forgets or moves.
func touchedExisting(shown *tfjson.Plan) (addresses []string) {
	for _, rc := range shown.ResourceChanges {
		if rc == nil || rc.Change == nil || rc.Mode != tfjson.ManagedResourceMode || rc.Change.Importing != nil {
			continue
		}
		e := effect.Of(rc.Change.Actions...)
		if e.Updates || e.Deletes || e.Forgets || rc.PreviousAddress != "" {
			addresses = append(addresses, rc.Address)
		}
	}
	return addresses
}
