package launch

import (
	"fmt"
	"slices"

	"github.com/captf/captf-runner/runner/lease"
)

// These decisions overrule that of [Decide]. They are about what other launchers do meanwhile, so
// their facts are only read, or only show, while the pass acts.

// crowded is the decision if the object has to wait for one of limit slots. Without a watch to call
// it, it has to ask well within queue.Turn.
func crowded(o Observed, limit int, watched bool) Decision {
	d := Decision{Action: Wait, Reason: ReasonTooManyJobs, After: leaseAfter,
		Message: fmt.Sprintf("%s is due, but the namespace is at its limit of running jobs (%d)", o.Desired.Op, limit)}
	if watched {
		d.After = calledAfter
	}
	return d
}

// leased is the decision if other Jobs hold a lease that the pass needs.
func leased(reason lease.Reason, jobs []string) Decision {
	return Decision{Action: Wait, Reason: string(reason), Message: fmt.Sprintf("waiting for %v", jobs), After: leaseAfter}
}

// overtaken applies if the object's Jobs have changed since the first look. With the leases held no
// other launcher can create one, but a Job created in between may have done what this pass has
// decided, or something newer.
func overtaken(o Observed, now []Run) *Decision {
	if slices.EqualFunc(now, o.Runs, func(a, b Run) bool { return a.UID == b.UID && a.Booked == b.Booked }) {
		return nil
	}
	return new(outdated("the object's jobs"))
}

// outdated is the decision if something that the pass has read is no longer true.
func outdated(what string) Decision {
	return Decision{Action: Wait, Reason: ReasonOtherJobAppeared, Message: what + " changed during the pass", After: changedAfter}
}
