package operation

import (
	"context"
	"errors"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"
)

// seeTriggered tells the recorder of the journal which replacements in a saved plan are caused by replace_triggered_by.
func (o *Operation) seeTriggered(p *tfjson.Plan) {
	for _, rc := range p.ResourceChanges {
		if rc != nil && rc.ActionReason == tfjson.ActionReasonReplaceByTriggers {
			o.Recorder.ExpectTriggered(rc.Address, false)
		}
	}
}

// offersNoPlan reports whether the launcher would retry this run for ever. That is so if all of these hold:
//
//   - err says that the plan is not the rest of the approved plan which an earlier run has begun.
//   - The launcher repeats the apply until a run reports the hash of a new plan ([Request.OffersNextPlan]).
//   - This run reports no hash, because it has planned with other -replace addresses than it was given.
func (o *Operation) offersNoPlan(err error) bool {
	return errors.Is(err, errNotTheRest) && o.OffersNextPlan && o.replacesOthers()
}

// dropApproval ends the approval, and runs the recovery again. That then taints what the approved plan was going to
// replace, so the next plan needs no extra -replace, and gets a hash.
func (o *Operation) dropApproval(ctx context.Context) error {
	if err := o.Resumption.End(ctx, "a change to the rest of its plan"); err != nil {
		return err
	}
	o.Steps.Console.Warn("that approval was to replace these, so check that the next plan does", "resources", strings.Join(o.Steps.Args.Replace, ", "))
	o.Steps.Args.Replace = o.givenReplace
	return o.Recovery.Recover(ctx, true, o.run)
}
