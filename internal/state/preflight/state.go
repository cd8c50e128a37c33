package preflight

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/twin"
	"github.com/captf/captf-runner/internal/stored/forgotten"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/stackname"
	"github.com/captf/captf-runner/runner/naming"
)

// These rules are about a state that does not stand for its resources, or not alone.

func checkLost(r Run, f Facts) (string, bool) {
	if f.Lost == nil {
		return "", false
	}
	return fmt.Sprintf("stack %[1]s has lost its state, so a run could create everything again: `%[2]s doctor %[1]s -n %[3]s` prints the command that restores it, "+
		"and `%[2]s state forget %[1]s -n %[3]s` gives it up for a new start: %[4]v", r.Stack.Name, r.Captf, r.Stack.Namespace, f.Lost), true
}

func checkTwin(r Run, f Facts) (string, bool) {
	if f.Twin == nil {
		return "", false
	}
	text := DescribeTwin(r.Stack, *f.Twin, r.Captf)
	switch {
	case r.Op != naming.Destroy || r.Approved:
		return text, false
	case r.By == Controller:
		return "to delete the object and leave its resources, set the deletion policy Keep; the destroy is held because " + text, true
	case r.By == PlainJob:
		return text + "; a destroy of the shared objects needs --expect-plan", true
	}
	return text + "; a destroy of the shared objects needs --approve", true
}

// DescribeTwin says why a stack with this twin must not be destroyed, and how to part the two.
func DescribeTwin(o naming.Object, other twin.Twin, captf string) string {
	name, target := other.Names()
	return fmt.Sprintf("%[1]s and %[2]s both manage %[3]s, so a destroy of one takes the objects of the other: "+
		"forget the one that is no longer used, with `%[4]s state forget %[1]s -n %[5]s` or `%[4]s state forget %[6]s -n %[5]s`; "+
		"if both are in use, remove the shared resources from one with state rm",
		stackname.Full(o), name, other.Shared, captf, o.Namespace, target)
}

// Forgotten says whether the state of a stack was forgotten, and what has become of its name since.
type Forgotten struct {
	// At is zero if it was never forgotten. The other fields need not be read then.
	At time.Time
	// Inexact is true if the forget came some time after At.
	Inexact bool
	// Empty is true if the stack has no state, or one without resources.
	Empty bool
	Runs  []history.Run
}

// Note takes the time of the last forget from one of the stack's backups.
func (f *Forgotten) Note(backup metav1.ObjectMeta) {
	if backup.Annotations[forgotten.Annotation] != "true" {
		return
	}
	at, err := time.Parse(time.RFC3339, backup.Annotations[forgotten.At])
	if err != nil { // an earlier release has set the mark
		at = backup.CreationTimestamp.Time
	}
	if !at.Before(f.At) {
		f.At, f.Inexact = at, err != nil
	}
}

// Describe returns "" unless the state was forgotten, and the name has not been put to use since.
func (f Forgotten) Describe(o naming.Object) string {
	hasAppliedSince := func(r history.Run) bool { return r.Op == naming.Apply && r.Succeeded() && r.Finished.After(f.At) }
	if f.At.IsZero() || !f.Empty || slices.ContainsFunc(f.Runs, hasAppliedSince) {
		return ""
	}
	preposition := "at"
	if f.Inexact {
		preposition = "after"
	}
	return fmt.Sprintf("the state of %s was forgotten %s %s, and its resources were left as they are: without that state, an apply creates everything again",
		stackname.Full(o), preposition, f.At.UTC().Format(time.DateTime+"Z"))
}

func checkForgotten(r Run, f Facts) (string, bool) { return f.Forgotten.Describe(r.Stack), false }
