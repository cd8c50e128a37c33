// Package rootslot names the Secrets in which a launcher records the roots of a stack's applies.
package rootslot

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// Annotation has the JSON of launch.Record, on the first Secret of a root.
const Annotation = "captf.io/module"

// Slot says which of a stack's applies a recorded root is of.
type Slot string

const (
	// Applied is the last apply that succeeded.
	Applied Slot = "applied"
	// Unfinished is the last apply without targets that has begun to change resources since, and did not succeed.
	Unfinished Slot = "unfinished"
	// Targeted is an apply with targets that came after both.
	Targeted Slot = "targeted"
)

// All returns every slot. They go with the state, whether that is destroyed or forgotten.
func All() []Slot { return []Slot{Applied, Unfinished, Targeted} }

// Secret returns the name of the first Secret of the slot.
func (s Slot) Secret(suffix string) string {
	if s == Applied {
		return naming.AppliedSecret(suffix)
	}
	return "captf-" + string(s) + "-" + suffix
}

// IsControllers reports whether the root in this Secret may be that of a controller, and not one that was launched by hand.
func IsControllers(first metav1.ObjectMeta) bool {
	var record struct{ ByHand bool }
	_ = json.Unmarshal([]byte(first.Annotations[Annotation]), &record) // a damaged record may be anybody's
	return !record.ByHand
}
