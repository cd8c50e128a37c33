package next

import (
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
)

// remedies says what to do about each object that is neither a question nor a locked release.
func (f Facts) remedies(w Words) (parts []Part) {
	for _, o := range f.stop().Objects {
		dismiss := w.command("state recover", "--dismiss", shell.Quote(o.Address))
		switch o.Kind {
		case cause.Busy:
			parts = append(parts, say("If "+o.Address+" is stuck, correct it in its cloud."))
		case cause.Deleting:
			parts = append(parts, say("If "+o.Address+" is still being deleted, wait until it has gone."))
		case cause.Stuck:
			parts = append(parts, say("Correct what keeps "+o.Address+" from becoming ready, unless that has been done."))
		case cause.RanOnce:
			keep := "Check what " + o.Address + " has done. The next apply runs it again, unless you keep it as it is"
			if f.awaitsDismissal(o.Address) {
				parts = append(parts, say("Check what "+o.Address+" has done. To have it run again, dismiss it:", dismiss).as(Choice))
				keep = "Or keep it as it is"
			}
			parts = append(parts, f.untaint(w, keep, o.Address).as(Choice))
		case cause.Unconfirmed:
			parts = append(parts, say("Check that "+o.Address+" works"+advice.Aside(f.reasonFor(o))+"."))
		case cause.Unsent:
			parts = append(parts, say("Give the "+o.Attribute+" of "+o.Address+" another value in the root, or set it by hand."))
		case cause.Action:
			parts = append(parts, say("Check what "+o.Address+" has done, and finish it by hand. Then dismiss it:", dismiss).as(Choice))
		case cause.StaleSecret:
			parts = append(parts, say("Only a replacement gives "+o.Address+" the new "+o.Attribute+"."))
		}
		if f.isHeldUpBy(o.Address) {
			parts = append(parts, say("A repeat does not get past "+o.Address+" until it is ready. To go on without that:", dismiss).as(Choice))
		}
	}
	if f.stop().More > 0 {
		parts = append(parts, say("The log names the other objects:", w.logOf(f.Latest())).as(Look))
	}
	return parts
}

// awaitsDismissal reports whether a failed Job stops each repeat. An approved apply needs a new plan instead.
func (f Facts) awaitsDismissal(address string) bool {
	return f.Approvals != nil && f.Approvals.CutOff[address].RanOnce && f.approved(f.repeated()) == ""
}

// isHeldUpBy reports whether the next apply would stop at the cut-off update of this resource again.
func (f Facts) isHeldUpBy(address string) bool {
	return f.Approvals != nil && f.Approvals.CutOff[address].HoldsUp()
}
