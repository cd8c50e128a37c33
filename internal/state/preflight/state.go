package preflight

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
)

// The rules in this file are about a state that is lost or forgotten, or whose resources another state manages too.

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

// DescribeTwin returns the message for the stack o, which shares resources with another state. It says why the stack
// must not be destroyed, and how to separate the two states.
func DescribeTwin(o naming.Object, other Twin, captf string) string {
	name, target := other.Names()
	return fmt.Sprintf("%[1]s and %[2]s both manage %[3]s, so a destroy of one takes the objects of the other: "+
		"forget the one that is no longer used, with `%[4]s state forget %[1]s -n %[5]s` or `%[4]s state forget %[6]s -n %[5]s`; "+
		"if both are in use, remove the shared resources from one with state rm",
		StackName(o), name, other.Shared, captf, o.Namespace, target)
}

// Forgotten says whether captf state forget has removed a stack's state, and whether the stack was used again since.
type Forgotten struct {
	// At is when the state was last forgotten. If it never was, At is zero, and the caller need not fill the other
	// fields.
	At time.Time
	// Inexact is true if the exact time is not known, and the state was forgotten at some time after At.
	Inexact bool
	// Empty is true if the stack has no state, or one without resources.
	Empty bool
	Runs  []history.Run
}

// Note updates At from the annotations of one of the stack's backups, so that At is the latest time at which the state
// was forgotten. Call it for each backup.
func (f *Forgotten) Note(backup metav1.ObjectMeta) {
	if backup.Annotations[copies.Forgotten] != "true" {
		return
	}
	at, err := time.Parse(time.RFC3339, backup.Annotations[copies.ForgottenAt])
	if err != nil { // An earlier release has marked the backup, without a time.
		at = backup.CreationTimestamp.Time
	}
	if !at.Before(f.At) {
		f.At, f.Inexact = at, err != nil
	}
}

// Describe returns a warning if the state was forgotten, the stack is still empty, and no apply has succeeded since.
// Otherwise it returns "".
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
		StackName(o), preposition, f.At.UTC().Format(time.DateTime+"Z"))
}

func checkForgotten(r Run, f Facts) (string, bool) { return f.Forgotten.Describe(r.Stack), false }
