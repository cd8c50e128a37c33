// Package advice has the texts that say which resources have stopped a run, and what a person can do about them. It
// makes no requests.
//
// The runner prints these texts when it stops, and package next prints them later, for captf doctor and the like. Each
// text is a clause in lower case, so that it fits into an error. A question is a case that the recovery cannot decide.
// A person answers it with captf state recover: by importing an object, or by dismissing the question.
package advice

import (
	"fmt"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/handover"
)

// BeforeRecovery completes a sentence such as "this plan …", for a plan that was made before the objects of a killed
// run were recovered.
const BeforeRecovery = "lacks what a killed run has begun"

// NoHash completes a sentence such as "this plan …". It says that a plan from before a recovery has no hash, and so
// cannot be approved.
const NoHash = "has no hash, because it " + BeforeRecovery

// Describe says why a resource has stopped a run. It returns "" for a question about a create, which
// [Question.Statement] describes.
func Describe(o cause.Object) string {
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
	case cause.HalfSent:
		return o.Address + " has a generated secret that the resources which share it have not got"
	case cause.Action:
		return o.Address + " was interrupted or has failed, and no plan invokes it again"
	}
	return ""
}

// Checks says what a person has to look at before a run with these hazards is repeated.
func Checks(h handover.Hazards) (checks []string) {
	if h.Actions != "" {
		checks = append(checks, "first check what "+h.Actions+" has done: it may have been interrupted, and the next apply may skip it")
	}
	if h.HasProvisioners() {
		checks = append(checks, "a provisioner of "+h.Provisioners+" may have been interrupted, so first check that it can run again")
	}
	if h.WriteOnly != "" {
		checks = append(checks, "only some of "+h.WriteOnly+" may have got the secret that they share, so first raise the version of that write-only argument in all of them")
	}
	return checks
}

// Aside returns a remark in brackets, to follow a clause. It returns "" for an empty remark.
func Aside(remark string) string {
	if remark == "" {
		return ""
	}
	return " (" + remark + ")"
}
