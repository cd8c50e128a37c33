package preflight

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/naming"
)

// Custody holds the evidence that a controller or the CLI manages a stack. A standalone Job must not change a managed
// stack: it would apply another root module than the recorded one, and bypass the approvals.
type Custody struct {
	// Owners are the owner references of the state's first Secret.
	Owners []metav1.OwnerReference
	// Roots has the metadata of the first Secret of each root module that a launcher has recorded.
	Roots            []metav1.ObjectMeta
	RequiresApproval bool
	// Applying is the name of a launcher's apply Job that is running, or that has ended but whose root module is not
	// recorded yet. It is empty if there is none.
	Applying string
	Runs     []history.Run
}

func checkController(r Run, f Facts) (string, bool) {
	var evidence string
	switch c := f.Custody; {
	case len(c.Owners) > 0:
		evidence = "belongs to " + c.Owners[0].Kind + " " + c.Owners[0].Name
	case slices.ContainsFunc(c.Roots, rootslot.IsControllers):
		evidence = "has a root that a controller has recorded"
	default:
		return "", false
	}
	return fmt.Sprintf("stack %s %s, so --stack allows only plan and drift: leave it to its controller, or choose another name", r.Stack.Name, evidence), true
}

func checkLauncher(r Run, f Facts) (string, bool) {
	var evidence string
	switch c := f.Custody; {
	case c.RequiresApproval:
		evidence = "requires an approval"
	case hasPlainApply(c.Runs, f.Forgotten.At):
		return "", false
	case len(c.Roots) > 0:
		evidence = "has a root that a launcher has recorded"
	case c.Applying != "":
		evidence = "is being applied by job " + c.Applying + " of a launcher"
	default:
		return "", false
	}
	return fmt.Sprintf("stack %s %s, so --stack allows only plan and drift: use %s launch", r.Stack.Name, evidence, r.Captf), true
}

// hasPlainApply reports whether a standalone Job is known to have changed resources of the stack, since the stack was
// last destroyed or forgotten. A killed apply does not count: it may have started at the same time as a launcher's
// first apply, and died before it could be refused.
func hasPlainApply(runs []history.Run, forgottenAt time.Time) bool {
	for _, r := range slices.Backward(runs) {
		hasDestroyedAll := r.Op == naming.Destroy && r.Succeeded() && !r.Targeted
		if hasDestroyedAll || r.Started.Before(forgottenAt) {
			return false
		}
		hasChanged := r.Succeeded() || (r.Unfinished && r.Changes != nil)
		if r.Plain != nil && r.Op == naming.Apply && hasChanged {
			return true
		}
	}
	return false
}
