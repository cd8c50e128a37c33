package operation

import (
	"context"
	"errors"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"
)

// seeTriggered tells the journal which replacements of a saved plan a trigger has asked for.
func (o *Operation) seeTriggered(p *tfjson.Plan) {
	for _, rc := range p.ResourceChanges {
		if rc != nil && rc.ActionReason == tfjson.ActionReasonReplaceByTriggers {
			o.Recorder.ExpectTriggered(rc.Address, false)
		}
	}
}

// offersNoPlan reports whether err has refused a resumed apply without reporting the hash of a new plan, although the
// launcher retries until it gets such a hash. There is no hash if the plan was made with other -replace addresses than
// the run was given.
func (o *Operation) offersNoPlan(err error) bool {
	return errors.Is(err, errNotTheRest) && o.OffersNextPlan && o.replacesOthers()
}

// planWithoutApproval ends the approval, and runs the recovery and the operation again. The recovery then taints what
// the approved plan was going to replace, so the new plan needs no extra -replace, and gets a hash.
func (o *Operation) planWithoutApproval(ctx context.Context) error {
	if err := o.Resumption.End(ctx, "a change to the rest of its plan"); err != nil {
		return err
	}
	o.Steps.Console.Warn("that approval was to replace these, so check that the next plan does", "resources", strings.Join(o.Steps.Args.Replace, ", "))
	o.Steps.Args.Replace = o.givenReplace
	if err := o.Recovery.Recover(ctx, true, o.run); err != nil {
		return err
	}
	return o.Run(ctx)
}
