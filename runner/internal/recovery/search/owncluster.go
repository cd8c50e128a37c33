package search

import (
	"context"
	"encoding/json"

	"github.com/captf/captf-runner/internal/kube"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

// To list Kubernetes objects, the provider needs a right in the whole cluster, which a Job's account usually lacks. The
// runner's own client needs only the right to list that kind. But the provider may work on another cluster, where an
// empty list would wrongly show that a create has made nothing. So both read the journal's Secret, and the runner's list
// counts only if they get the same UID.

// OwnCluster is the cluster that stores the journal.
type OwnCluster interface {
	// JournalSecret returns the metadata of the Secret that has the journal.
	JournalSecret(context.Context) (*kube.Metadata, error)
	// ListObjects returns the metadata of all objects of a kind.
	ListObjects(ctx context.Context, path, plural, namespace string) (*kube.List[kube.Metadata], error)
}

// secretSource is the data source that returns one Secret.
const secretSource = "kubernetes_secret_v1"

// journalSecret returns nil if the runner has no client, or cannot read that Secret.
func (s *Search) journalSecret(ctx context.Context) *kube.Metadata {
	if s.OwnCluster == nil {
		return nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, s.Steps.Stop)
	defer cancel()
	secret, _ := s.OwnCluster.JournalSecret(ctx) // without it, only the provider's list counts
	return secret
}

// secretBlock returns the arguments of a data block that reads a Secret through this provider.
func secretBlock(p object.Provider, secret *kube.Metadata) body {
	return body{"provider": encode(p.Reference()), "metadata": encode(map[string]string{"namespace": secret.Namespace, "name": secret.Name})}
}

// ownList lists a collection with the runner's own client. read is what the provider has returned for the journal's
// Secret. The result is nil if that is not the runner's Secret, or if the list fails.
func (s *Search) ownList(ctx context.Context, in provider.Collection, journal *kube.Metadata, read object.Attributes) []object.Attributes {
	if read["metadata.0.uid"] != string(journal.UID) {
		return nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, s.Steps.Stop)
	defer cancel()
	path, plural := in.Resource()
	listed, err := s.OwnCluster.ListObjects(ctx, path, plural, in.Namespace)
	data, _ := json.Marshal(listed) // cannot fail for this type
	var list object.Attributes
	if err != nil || json.Unmarshal(data, &list) != nil {
		return nil
	}
	return []object.Attributes{list}
}
