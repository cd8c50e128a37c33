package inventory

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// ErrClusters means that labels name several clusters, so all but one are wrong.
var ErrClusters = errors.New("the labels of its state, copies and leases disagree")

// Cluster returns the object's Cluster API cluster, and whether anything names one: for an object
// outside any cluster, labels name an empty one. A cluster that o has already, from a flag, comes
// first. Then come the labels of its Jobs, because the library wrote them, whereas those of the
// state may be wrong.
func (n Namespace) Cluster(ctx context.Context, o naming.Object) (name string, named bool, err error) {
	if o.Cluster != "" {
		return o.Cluster, true, nil
	}
	if name, named, err = launch.NewClients(n.Client, n.Name).Cluster(ctx, o); !named && err == nil {
		name, named, err = n.clusterByLabels(ctx, naming.Suffix(o))
	}
	if err != nil {
		return "", false, fmt.Errorf("find the cluster of %s (or give --cluster-name): %w", Name(o), err)
	}
	return name, named, nil
}

// ClusterOfNextJob returns the cluster for the labels of a Job. If nothing names one, only an object
// without a state gets the default: with other labels, a Job would not see the state.
func (n Namespace) ClusterOfNextJob(ctx context.Context, id naming.Object) (string, error) {
	if cluster, named, err := n.Cluster(ctx, id); named || err != nil {
		return cluster, err
	}
	name := naming.StateSecret(naming.Suffix(id), 0)
	base, err := n.Client.CoreV1().Secrets(id.Namespace).Get(ctx, name, metav1.GetOptions{})
	none := absent.Is(err) || err == nil && (&chunks.Set{Object: id, Found: []corev1.Secret{*base}}).Unclaimed()
	switch {
	case none && id.Kind == naming.Cluster:
		return id.Name, nil
	case none:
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

// clusterByLabels returns the cluster that the labels of a state, its newest copy and its leases agree
// on. Missing labels do not count. If the user may not list leases, the Secrets decide alone.
func (n Namespace) clusterByLabels(ctx context.Context, suffix string) (name string, named bool, err error) {
	found := map[string]*Entry{}
	if err := n.addSecrets(ctx, found); err != nil {
		return "", false, err
	}
	key := n.Name + "/" + suffix
	if err := n.addLeases(ctx, found); err != nil && (found[key] == nil || len(found[key].clusters) == 0 || !apierrors.IsForbidden(err)) {
		return "", false, err
	}
	e := found[key]
	switch {
	case e == nil:
		return "", false, nil
	case len(e.clusters) > 1:
		return "", false, fmt.Errorf("%w: some say %q, some %q", ErrClusters, e.clusters[0], e.clusters[1])
	}
	return e.Object.Cluster, len(e.clusters) == 1, nil
}
