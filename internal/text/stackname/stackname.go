// Package stackname spells the names of stacks as the commands of captf take them.
package stackname

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// Kind returns a stack's kind as commands print it: a short form such as tc for the built-in kinds, and Kind.group for
// any other.
func Kind(k naming.Kind) string {
	if !slices.Contains(naming.Kinds(), k) {
		return string(k)
	}
	return "t" + k.Short()
}

// Full returns the name of a stack with its kind.
func Full(o naming.Object) string { return Kind(o.Kind) + "/" + o.Name }
