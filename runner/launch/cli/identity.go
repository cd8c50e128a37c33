package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/inventory"
	"github.com/captf/captf-runner/runner/naming"
)

// identity returns the object that an argument and the value of --cluster-name refer to.
func (e Env) identity(ctx context.Context, in inventory.Namespace, arg, cluster string) (naming.Object, error) {
	if e.Kind != nil {
		kind, name, found := strings.Cut(arg, "/")
		k, known := e.Kind(kind)
		if !found || !known {
			return naming.Object{}, cmdline.Usagef("%q is not KIND/NAME, or its kind is unknown", arg)
		}
		arg = string(k) + "/" + name
	}
	t, err := inventory.ParseTarget(arg)
	if err != nil {
		return naming.Object{}, err
	}
	id, err := in.Find(ctx, t)
	switch {
	case errors.As(err, new(inventory.NoMatch)):
		return id, cmdline.Usage(err) // a new state needs its kind
	case err != nil:
		return id, err
	case t.Kind == "":
		e.say("%s is %s", arg, inventory.Name(id))
	}
	id.Cluster = cluster
	if id.Cluster, err = in.ClusterOfNextJob(ctx, id); err != nil {
		return id, err
	}
	if err := id.Validate(); err != nil {
		return id, cmdline.Usage(err)
	}
	return id, nil
}
