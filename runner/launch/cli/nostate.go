package cli

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/internal/inventory"
	"github.com/captf/captf-runner/runner/launch"
)

// sayGone reports a destroy that needed no Job. If there never was a state, its name or its namespace may
// be mistyped.
func (f *follower) sayGone(ctx context.Context, r launch.Report) error {
	if r.State != nil || len(r.Runs) > 0 {
		f.say("nothing is left of the state")
		return nil
	}
	id := f.object.Identity()
	in := inventory.Namespace{Client: f.client, Name: id.Namespace}
	if err := in.Exists(ctx); err != nil {
		return err
	}
	f.say("nothing was destroyed: namespace %s has no state of %s", id.Namespace, inventory.Name(id))
	if similar := in.Similar(ctx, id); len(similar) > 0 {
		f.say("did you mean %s?", strings.Join(similar, " or "))
	}
	return nil
}
