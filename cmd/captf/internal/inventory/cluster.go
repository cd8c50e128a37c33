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

// ErrClusters means that the labels on a stack's state, backups and leases name different Cluster API clusters, so that
// some of them must be wrong.
var ErrClusters = errors.New("the labels of its state, copies and leases disagree")

// Cluster returns the name of the Cluster API cluster that the stack o belongs to. The result named is false if neither
// a flag nor a label gives the cluster. A stack outside any cluster has labels with an empty name, so named is true for
// it.
//
// A cluster that o already has, from a flag, comes first. Next are the labels of the stack's Jobs, which package launch
// has written. The labels of its state, backups and leases come last, because they may be wrong.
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

// ClusterOfNextJob returns the Cluster API cluster to put in the labels of the stack's next Job. If [Namespace.Cluster]
// finds none, a stack without a state gets the default: its own name for the kind TerraformCluster, and otherwise "". A
// stack with a state never gets a default, because a Job with other labels than the state's would not see that state.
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
	// The Secret may have the cluster's label although [Namespace.Cluster] has found none. That method lists only
	// Secrets with naming.LabelManaged, which this Secret may lack.
	cluster, there := base.Labels[naming.LabelCluster]
	if !there {
		return "", fmt.Errorf("secret %s lacks the label %s, which names the cluster of %s: give --cluster-name, or set the label, empty if there is no cluster", name, naming.LabelCluster, id)
	}
	return cluster, nil
}

// clusterByLabels returns the Cluster API cluster on which the labels of a state, its newest backup or rescue set, and
// its leases agree. Missing labels do not count. If the user may not list leases, the Secrets decide alone.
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
