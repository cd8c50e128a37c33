package operation

import (
	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// lossesOf returns the changes that a plan's inputs cause, and whether the plan spares an object of the state. An object
// that is tainted, deposed or named by -replace goes with any inputs, as in the retry of a killed apply.
func lossesOf(shown *tfjson.Plan) (losses plan.Summary, keeps bool) {
	sound, tainted := map[string]bool{}, map[string]bool{}
	for _, r := range plan.Prior(shown) {
		switch {
		case r.Mode != tfjson.ManagedResourceMode || r.DeposedKey != "":
		case r.Tainted:
			tainted[r.Address] = true
		default:
			sound[r.Address] = true
		}
	}
	var caused []*tfjson.ResourceChange
	for _, rc := range shown.ResourceChanges {
		if rc == nil || rc.Change == nil || rc.DeposedKey != "" || tainted[rc.Address] {
			continue
		}
		isNew := rc.Change.Importing != nil // the prior state already has what the plan imports
		if effect.Of(rc.Change.Actions...).Deletes || isNew {
			delete(sound, rc.Address)
		}
		if rc.ActionReason != tfjson.ActionReasonReplaceByRequest {
			caused = append(caused, rc)
		}
	}
	return plan.Summarise(&tfjson.Plan{ResourceChanges: caused}), len(sound) > 0
}

// blockedLosses returns a failure that lists the deletes and replacements of a plan, and their names for a message. The
// caller has to set the failure's Err.
func blockedLosses(s plan.Summary) (f *failure.Error, names []string) {
	f = &failure.Error{Kind: result.KindBlocked, Step: "plan"}
	for _, c := range s.Resources {
		if effect.Of(c.Action).Deletes {
			f.Resources = append(f.Resources, result.ErrorResource{Address: c.Address, Summary: c.Action})
			names = append(names, c.Address+" ("+c.Action+")")
		}
	}
	return f, names
}
