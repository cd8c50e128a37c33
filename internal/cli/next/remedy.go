package next

import (
	"fmt"
	"strconv"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/shell"
)

// describe says what is wrong with an object, as a clause. It is empty for a question.
func describe(o cause.Object) string {
	switch o.Kind {
	case cause.HelmPending:
		if o.Release.Pending == 0 {
			return "another operation on " + o.Address + " has not ended"
		}
		return fmt.Sprintf("revision %d of %s is still pending", o.Release.Pending, o.Address)
	case cause.Busy:
		return "the cloud is still busy with " + o.Address
	case cause.Deleting:
		return "the delete of " + o.Address + " was started, and an object with its name still exists"
	case cause.Stuck, cause.RanOnce:
		return o.Address + " has not become ready"
	case cause.Unconfirmed:
		return "nothing shows that the change of " + o.Address + " has succeeded"
	case cause.Unsent:
		return "the new " + o.Attribute + " of " + o.Address + " may never have been sent"
	case cause.StaleSecret:
		return o.Address + " keeps its old " + o.Attribute + ", although " + o.Source + " is made again"
	}
	return ""
}

// remedies says what to do about each object that is no question.
func (f Facts) remedies(w Words) (parts []Part) {
	for _, o := range f.stop().Objects {
		switch o.Kind {
		case cause.HelmPending:
			parts = append(parts, rollback(o, f.newerPlan() != nil)...)
		case cause.Busy:
			parts = append(parts, say("If "+o.Address+" is stuck, correct it in its cloud."))
		case cause.Deleting:
			parts = append(parts, say("If "+o.Address+" is still being deleted, wait until it has gone."))
		case cause.Stuck:
			parts = append(parts, say("Correct what keeps "+o.Address+" from becoming ready, unless that has been done."))
		case cause.RanOnce:
			parts = append(parts, say("Check what "+o.Address+" has done. The next apply runs it again, unless you keep it as it is:", untaint(w, o)).as(Choice))
		case cause.Unconfirmed:
			parts = append(parts, say("Check that "+o.Address+" works"+f.reasonFor(o)+"."))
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

// rollback returns the advice for releasing Helm's lock. The helm rollback command names a revision, because Helm
// would otherwise take the revision before the newest, even if that one has failed. If a new plan was made since, the
// advice has no rollback: somebody may have rolled back already, and a second rollback would invalidate that plan.
func rollback(o cause.Object, wasPlannedSince bool) (parts []Part) {
	r := o.Release
	history := shell.Join("helm", "history", r.Name, "-n", r.Namespace)
	if r.Pending == 0 {
		return []Part{say("Wait for the operation on "+o.Address+" to end, or roll it back:", history).as(Look)}
	}
	if wasPlannedSince {
		return []Part{say("The newer plan is refused if "+o.Address+" is still pending, or has been rolled back since that plan:", history).as(Look)}
	}
	back := fmt.Sprintf(" (revision %d would go back)", r.Deployed)
	if r.Deployed == 0 {
		back = ""
		parts = append(parts, say("This shows the revisions of "+o.Address+" to which you could go back:", history).as(Look))
	}
	if r.Hook {
		parts = append(parts, say("Its upgrade has a hook, which may be a migration. Going forward skips that hook if it has not ended."))
	}
	forward := shell.Join("helm", "rollback", "--wait", r.Name, strconv.Itoa(r.Pending), "-n", r.Namespace)
	return append(parts, say("Unless somebody is upgrading "+o.Address+" now, go forward with it in its cluster"+back+":", forward))
}
