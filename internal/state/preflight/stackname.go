package preflight

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// KindName returns a stack's kind as commands print it: a short form such as tc for the built-in kinds, and Kind.group for
// any other.
func KindName(k naming.Kind) string {
	if !slices.Contains(naming.Kinds(), k) {
		return string(k)
	}
	return "t" + k.Short()
}

// StackName returns the name of a stack with its kind.
func StackName(o naming.Object) string { return KindName(o.Kind) + "/" + o.Name }
