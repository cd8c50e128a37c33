package request

import (
	"context"
	"errors"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/naming"
)

// identity returns the stack that the argument arg names. cluster is the value of --cluster-name. mayStart is true for
// a plan or an apply, which can begin a new stack; identity then tells the user if the stack is new. ownBackend is true
// if the root module may keep its state in a backend of its own.
func (e Env) identity(ctx context.Context, in inventory.Namespace, arg, cluster string, mayStart, ownBackend bool) (naming.Object, error) {
	t, err := inventory.ParseTarget(arg)
	if err != nil {
		return naming.Object{}, err
	}
	id, isNew, err := in.FindOrNew(ctx, t)
	switch {
	case errors.As(err, new(inventory.NoMatch)):
		return id, cmdline.Usage(err)
	case err != nil:
		return id, err
	// Do not call the stack new if a state of its name exists in an unexpected place. The launcher decides about that
	// state.
	case isNew && mayStart && in.HasMisplaced(ctx, id):
	case isNew && mayStart:
		if ownBackend {
			e.Say("%s is new here; if its root has a backend of its own, the Job uses the state in there", arg)
		} else {
			e.Say("%s has no state yet, and starts with an empty one", arg)
		}
		similar := in.Similar(ctx, id)
		if len(similar) > 0 {
			e.Say("warning: did you mean %s?", strings.Join(similar, " or "))
		}
	case t.Suffix != "":
		e.Say("%s is %s", arg, in.PlainName(ctx, id))
	case t.Name == arg && id.Kind != naming.Cluster:
		kind, _, _ := strings.Cut(string(id.Kind), ".")
		e.Say("%s is the stack of a %s", arg, kind)
	}
	id.Cluster = cluster
	id.Cluster, err = in.ClusterOfNextJob(ctx, id)
	if err != nil {
		return id, err
	}
	if err := id.Validate(); err != nil {
		return id, cmdline.Usage(err)
	}
	return id, nil
}
