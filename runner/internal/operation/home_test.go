package operation

import (
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/runner/result"
)

func TestMissedHomeBlocksOnlyALossWithoutAnotherCause(t *testing.T) {
	for name, tt := range map[string]struct {
		reason    tfjson.ActionReason
		isTainted bool
		allowed   string
		exit      int
	}{
		"another value":         {reason: tfjson.ActionReasonReplaceBecauseCannotUpdate, exit: result.ExitPerson},
		"--replace":             {reason: tfjson.ActionReasonReplaceByRequest},
		"a taint":               {reason: tfjson.ActionReasonReplaceBecauseTainted, isTainted: true},
		"deletes are allowed":   {reason: tfjson.ActionReasonReplaceBecauseCannotUpdate, allowed: "these"},
		"only for other inputs": {reason: tfjson.ActionReasonReplaceBecauseCannotUpdate, allowed: "others", exit: result.ExitPerson},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSmallStack(t)
			s.adjust = func(o *Operation) {
				o.Found.MissedPaths, o.Approval.InputsHash, o.Approval.AllowDeletesHash = "~/certs", "these", tt.allowed
			}
			s.planToReplace(tt.reason)
			s.editPlan(func(p *tfjson.Plan) {
				for _, r := range p.PriorState.Values.RootModule.Resources {
					r.Tainted = tt.isTainted
				}
			})
			if tt.exit == 0 {
				s.apply(0)
			} else {
				s.apply(tt.exit, "without ~/certs", dependent+" (replace)")
				s.wantApplied()
			}
		})
	}
}

func TestMissedHomeLetsADeposedObjectGo(t *testing.T) {
	s := newSmallStack(t)
	s.adjust = func(o *Operation) { o.Found.MissedPaths = "~/certs" }
	s.editPlan(func(p *tfjson.Plan) {
		p.ResourceChanges = append(p.ResourceChanges, &tfjson.ResourceChange{
			Address: dependent, Mode: tfjson.ManagedResourceMode, DeposedKey: "00000001", Change: &tfjson.Change{Actions: tfjson.Actions{tfjson.ActionDelete}},
		})
	})
	s.apply(0)
}
