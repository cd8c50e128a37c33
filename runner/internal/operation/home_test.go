package operation

import (
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/result"
)

func TestMissedHomeBlocksOnlyALossWithoutAnotherCause(t *testing.T) {
	for name, tt := range map[string]struct {
		reason    tfjson.ActionReason
		isTainted bool
		exit      int
	}{
		"another value": {reason: tfjson.ActionReasonReplaceBecauseCannotUpdate, exit: result.ExitPerson},
		"--replace":     {reason: tfjson.ActionReasonReplaceByRequest},
		"a taint":       {reason: tfjson.ActionReasonReplaceBecauseTainted, isTainted: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSmallStack(t)
			s.adjust = func(o *Operation) { o.Approval.MissedPaths = "~/certs" }
			s.planToReplace(tt.reason)
			doc, err := tfstate.Edit(s.State)
			must(t, err)
			doc.Taint(map[string]bool{dependent: tt.isTainted})
			s.State = doc.After(tfstate.File{}).Bytes
			if tt.exit == 0 {
				s.apply(0)
			} else {
				s.apply(tt.exit, "without ~/certs", dependent+" (replace)")
				s.wantApplied()
			}
		})
	}
}
