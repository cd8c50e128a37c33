package chunks

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/runner/event"
)

// Repair adopts the chunks whose owner reference is missing or outdated, such as a part that a refresh created or a
// state that was restored. With [Adoption.Disown] it removes the object's references instead. Do not call it while
// a Job of the object runs. It ignores [Adoption.InputsHash], and never changes the state's inputs hash.
//
// Repair returns an event, or nil if nothing was changed. The error is that of [API.Adopt].
func (a API) Repair(ctx context.Context, set *Set, want Adoption) (*event.Event, error) {
	want.InputsHash = ""
	done, err := a.Adopt(ctx, set, want)
	if len(done.Changed) == 0 {
		return nil, err
	}
	e := event.New(event.OwnerReferencesRepaired, "owned again: %s", strings.Join(done.Changed, ", "))
	return &e, err
}
