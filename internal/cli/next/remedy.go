package next

import (
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
)

// remedies says what to do about each object that is no question.
func (f Facts) remedies(w Words) (parts []Part) {
	for _, o := range f.stop().Objects {
		switch o.Kind {
		case cause.HelmPending:
			parts = append(parts, f.unlock(o)...)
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

// unlock returns the advice for releasing Helm's lock. If a new plan was made since, the advice has no rollback:
// somebody may have rolled back already, and a second rollback would invalidate that plan.
func (f Facts) unlock(o cause.Object) (parts []Part) {
	steps := advice.HelmForward(o)
	if o.Release.Pending != 0 && f.newerPlan() != nil {
		steps = []advice.HelmStep{advice.HelmHistory("the newer plan is refused if "+o.Address+" is still pending, or has been rolled back since that plan", o.Release)}
	}
	for _, step := range steps {
		part := advise(step.Text, step.Command)
		if step.OnlyReads {
			part.Role = Look
		}
		parts = append(parts, part)
	}
	return parts
}
