package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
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
	if id.Cluster, err = clusterOf(ctx, in, id); err != nil {
		return id, err
	}
	if err := id.Validate(); err != nil {
		return id, cmdline.Usage(err)
	}
	return id, nil
}

// clusterOf returns the cluster for the labels of a Job. If nothing names one, only an object
// without a state gets the default: with other labels, a Job would not see the state.
func clusterOf(ctx context.Context, in inventory.Namespace, id naming.Object) (string, error) {
	if cluster, named, err := in.Cluster(ctx, id); named || err != nil {
		return cluster, err
	}
	name := naming.StateSecret(naming.Suffix(id), 0)
	base, err := in.Client.CoreV1().Secrets(id.Namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case absent.Is(err) && id.Kind == naming.Cluster:
		return id.Name, nil
	case absent.Is(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("find the state of %s: %w", id, err)
	}
	cluster, there := base.Labels[naming.LabelCluster] // it may only lack the label that the inventory lists by
	if !there {
		return "", fmt.Errorf("secret %s lacks the label %s, which names the cluster of %s: give --cluster-name, or set the label, empty if there is no cluster", name, naming.LabelCluster, id)
	}
	return cluster, nil
}
