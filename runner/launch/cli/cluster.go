package cli

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
)

// clusterOf returns the name of the object's cluster: the flag if it is set, otherwise the label of
// its newest Job, as for every command of captf, or else that of its state.
func clusterOf(ctx context.Context, client kubernetes.Interface, id naming.Object, flag string) (string, error) {
	if flag != "" {
		return flag, nil
	}
	if err := id.Validate(); err != nil {
		return "", cmdline.Usage(err)
	}
	if name, named, err := launch.NewClients(client, id.Namespace).Cluster(ctx, id); named || err != nil {
		return name, err
	}
	name := naming.StateSecret(naming.Suffix(id), 0)
	base, err := client.CoreV1().Secrets(id.Namespace).Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		return clusterWithoutState(ctx, client, id)
	}
	if err != nil {
		return "", fmt.Errorf("find the state of %s: %w", id, err)
	}
	cluster, there := base.Labels[naming.LabelCluster]
	if !there {
		return "", fmt.Errorf("secret %s lacks the label %s, which names the cluster of %s: give --cluster-name, or set the label, empty if there is no cluster", name, naming.LabelCluster, id)
	}
	return cluster, nil
}

// clusterWithoutState returns the cluster according to the newest copy of the state that names
// one: a new state must have the same labels as the one that was lost.
func clusterWithoutState(ctx context.Context, client kubernetes.Interface, id naming.Object) (string, error) {
	copies, err := backup.Store{Secrets: client.CoreV1().Secrets(id.Namespace)}.List(ctx, id)
	if err != nil {
		return "", err
	}
	for _, c := range copies {
		if c.Cluster != "" {
			return c.Cluster, nil
		}
	}
	if id.Kind == naming.Cluster {
		return id.Name, nil
	}
	return "", nil
}
