// Package rootslot names the Secrets in which a launcher records the root modules of a stack's applies. A stack has up
// to three such records, each in a [Slot].
package rootslot

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// Annotation is the annotation with the JSON of launch.Record, on the first Secret of a recorded root module.
const Annotation = "captf.io/module"

// Slot says which of a stack's applies a recorded root module belongs to.
type Slot string

const (
	// Applied is the last apply that succeeded.
	Applied Slot = "applied"
	// Unfinished is the last apply without targets that came after [Applied], began to change resources, and did not
	// succeed.
	Unfinished Slot = "unfinished"
	// Targeted is an apply with targets that came after both [Applied] and [Unfinished].
	Targeted Slot = "targeted"
)

// All returns every slot. The Secrets of all slots are removed when the state is destroyed or forgotten.
func All() []Slot { return []Slot{Applied, Unfinished, Targeted} }

// Secret returns the name of the first Secret of the slot.
func (s Slot) Secret(suffix string) string {
	if s == Applied {
		return naming.AppliedSecret(suffix)
	}
	return "captf-" + string(s) + "-" + suffix
}

// IsControllers reports whether a controller may have recorded the root module whose first Secret this is. It is false
// only if the record says that a person launched the run.
func IsControllers(first metav1.ObjectMeta) bool {
	var record struct{ ByHand bool }
	// a damaged record may be a controller's, so it counts as one
	_ = json.Unmarshal([]byte(first.Annotations[Annotation]), &record)
	return !record.ByHand
}
