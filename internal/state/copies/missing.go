package copies

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// CheckMissing decides whether a stack that has no state has lost it. It returns nil if there is no copy, or if the
// newest copy has no resources. Otherwise it returns an error with the reason [state.Lost], because an apply would
// create the resources again. Copies of a forgotten state do not count.
func (s Store) CheckMissing(ctx context.Context, object naming.Object) error {
	sets, err := s.List(ctx, object)
	sets = withoutForgotten(sets)
	if err != nil || len(sets) == 0 {
		return err
	}
	newest := sets[0]
	content, err := s.Load(ctx, naming.Suffix(object), newest)
	var what string
	switch {
	case errors.Is(err, ErrIncomplete) || errors.As(err, new(state.Reason)):
		what = "which cannot be read"
	case err != nil:
		return err
	case newest.Empty:
		return nil
	case content.Encrypted:
		what = "which is encrypted"
	case content.Summary.Resources == 0:
		return nil
	default:
		what = fmt.Sprintf("which has resources (%d)", content.Summary.Resources)
	}
	return &state.Error{Reason: state.Lost, Err: fmt.Errorf(
		"there is no state, but %s %s, %s: restore it, or delete the copies if none of its resources exist any more", newest.Origin, newest.Name, what)}
}
