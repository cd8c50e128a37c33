package inventory

import (
	"context"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// Misplaced is the error for Secrets whose labels name a stack from which their suffix is not derived. That happens
// after a restore from another namespace, and if a stack's name is too long for a label.
type Misplaced struct {
	Suffix   string
	Labelled naming.Object
}

func (e Misplaced) Error() string {
	return fmt.Sprintf("suffix %s: its labels name %s, which is not its owner: write KIND/NAME", e.Suffix, Name(e.Labelled))
}

// HasMisplaced reports whether the namespace has a state whose labels name the stack o, but whose Secrets have another
// suffix than that of o. The answer only chooses a message, so it is false if the list fails.
func (n Namespace) HasMisplaced(ctx context.Context, o naming.Object) bool {
	all, _ := n.List(ctx)
	return slices.ContainsFunc(all, func(e *Entry) bool {
		return e.Object.Kind == o.Kind && e.Object.Name == o.Name && !e.Exact() && len(e.Chunks) > 0
	})
}
