package next

import (
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
)

// remedies returns the advice for each resource that has stopped the run. It leaves questions about creates to
// [Facts.ask], and locked Helm releases to [Facts.unlockReleases].
func (f Facts) remedies(w Words) (parts []Part) {
	blocking := map[string]question.Question{}
	for _, q := range f.questions() {
		if q.Blocks && !q.IsCreate {
			blocking[q.Name] = q
		}
	}
	for _, o := range f.stop().Objects {
		q := blocking[o.Address]
		parts = append(parts, w.unmask(q)...)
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
			// An approved apply gets no dismissal here, because it needs a new plan to run the resource again.
			if q.Kind == cause.RanOnce && f.approved(f.repeated()) == "" {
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
		case cause.HalfSent:
			parts = append(parts, say("Raise the version of the write-only argument in "+o.Address+" too. Or let its secret differ from the others:", dismiss).as(Choice))
		case cause.StaleSecret:
			parts = append(parts, say("Only a replacement gives "+o.Address+" the new "+o.Attribute+"."))
		}
		if q.Kind == cause.Unconfirmed {
			parts = append(parts, say("A repeat does not get past "+o.Address+" until it is ready. To go on without that:", dismiss).as(Choice))
		}
	}
	// If the omitted objects are questions, [Facts.ask] points to the log instead.
	if stop := f.stop(); stop.More > 0 && !stop.Objects[0].Listed && len(f.inJournal(f.isOnlyInLog)) == 0 {
		parts = append(parts, say("The log names the other objects:", w.logOf(f.Latest())).as(Look))
	}
	return parts
}
