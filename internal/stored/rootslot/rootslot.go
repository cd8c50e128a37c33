// Package rootslot names the Secrets in which a launcher records the roots of a stack's applies.
package rootslot

import "github.com/captf/captf-runner/runner/naming"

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
