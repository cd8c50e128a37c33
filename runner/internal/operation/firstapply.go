package operation

import (
	"fmt"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A state in a root module's own backend may belong to a stack of another namespace or cluster, which no run can see. So
// until a stack has applied, only an approval lets it change the resources that it finds in that state.

// guardsExisting reports whether the run may only add to its state. Only the Jobs of captf launch keep a handover. The
// owner of any other Job may have no way to approve a plan.
func (o *Operation) guardsExisting() bool {
	changes := o.Op == naming.Apply || o.Op == naming.Destroy
	isReviewed := o.Approval.ExpectPlan != "" || o.Approval.Await > 0
	return o.StateMayBeForeign && o.Handover != nil && changes && !isReviewed
}

// checkExisting blocks a plan that changes a resource of a state which may be another stack's.
func (o *Operation) checkExisting(shown *tfjson.Plan) *failure.Error {
	if !o.guardsExisting() {
		return nil
	}
	touched := touchedExisting(shown)
	if len(touched) == 0 {
		return nil
	}
	return &failure.Error{Kind: result.KindBlocked, Step: "plan", Err: fmt.Errorf(
		"nothing was changed, because this stack has not applied yet, and the plan changes resources that its backend already has, "+
			"which may be another stack's: check the backend's settings; at stake: %s", firstOf(touched))}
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
