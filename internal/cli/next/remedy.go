package next

import (
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
)

// remedies says what to do about each object that is neither a question nor a locked release.
func (f Facts) remedies(w Words) (parts []Part) {
	for _, o := range f.stop().Objects {
		switch o.Kind {
		case cause.Busy:
			parts = append(parts, say("If "+o.Address+" is stuck, correct it in its cloud."))
		case cause.Deleting:
			parts = append(parts, say("If "+o.Address+" is still being deleted, wait until it has gone."))
		case cause.Stuck:
			parts = append(parts, say("Correct what keeps "+o.Address+" from becoming ready, unless that has been done."))
		case cause.RanOnce:
			parts = append(parts, say("Check what "+o.Address+" has done. The next apply runs it again, unless you keep it as it is:", untaint(w, o)).as(Choice))
		case cause.Unconfirmed:
			parts = append(parts, say("Check that "+o.Address+" works"+advice.Aside(f.reasonFor(o))+"."))
		case cause.Unsent:
			parts = append(parts, say("Give the "+o.Attribute+" of "+o.Address+" another value in the root, or set it by hand."))
		case cause.StaleSecret:
			parts = append(parts, say("Only a replacement gives "+o.Address+" the new "+o.Attribute+"."))
		}
	}
	if f.stop().More > 0 {
		parts = append(parts, say("The log names the other objects:", w.command("logs", shell.Quote(f.Latest().ID()))).as(Look))
	}
	return parts
}

func untaint(w Words, o cause.Object) string {
	return w.command("launch exec", "-- untaint", shell.Quote(o.Address))
}
