package inventory

import (
	"context"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// Misplaced is the error for a suffix that is not derived from the object that its labels name. That is so after a
// restore from another namespace, and if a name is too long for a label.
type Misplaced struct {
	Suffix   string
	Labelled naming.Object
}

func (e Misplaced) Error() string {
	return fmt.Sprintf("suffix %s: its labels name %s, which is not its owner: write KIND/NAME", e.Suffix, Name(e.Labelled))
}

// HasMisplaced reports whether a state with the object's labels lies under another suffix. It only serves advice, so
// an error counts as none.
func (n Namespace) HasMisplaced(ctx context.Context, o naming.Object) bool {
	all, _ := n.List(ctx)
	return slices.ContainsFunc(all, func(e *Entry) bool {
		return e.Object.Kind == o.Kind && e.Object.Name == o.Name && !e.Exact() && len(e.Chunks) > 0
	})
}
