package chunks

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/runner/event"
)

// Pass is what a controller knows about the object when it looks for something to repair.
type Pass struct {
	// Paused is true if the object is paused.
	Paused bool
	// JobRuns is true if a Job of the object is running or holds the run lease.
	JobRuns bool
}

// Repair adopts the chunks whose owner reference is missing or outdated, such as a part that a refresh created or a
// state that was restored. With [Adoption.Disown] it removes the object's references instead. It does nothing while the
// object is paused or a Job is running. It ignores [Adoption.InputsHash], and never changes the state's inputs hash.
//
// Repair returns an event, or nil if nothing was changed. The error is that of [API.Adopt].
func (a API) Repair(ctx context.Context, set *Set, want Adoption, pass Pass) (*event.Event, error) {
	if pass.Paused || pass.JobRuns {
		return nil, nil
	}
	want.InputsHash = ""
	done, err := a.Adopt(ctx, set, want)
	if len(done.Changed) == 0 {
		return nil, err
	}
	e := event.New(event.OwnerReferencesRepaired, "owned again: %s", strings.Join(done.Changed, ", "))
	return &e, err
}
