package search

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"

	"github.com/captf/captf-runner/internal/kube"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// To list Kubernetes objects, the provider needs a right in the whole cluster, which a Job's account usually lacks. The
// runner's own client needs only the right to list that kind. But the provider may work on another cluster, where an
// empty list would wrongly show that a create has made nothing. So both read the journal's Secret, and the runner's list
// counts only if they get the same object.

// OwnCluster is the cluster that stores the journal.
type OwnCluster interface {
	// JournalSecret returns the metadata of the Secret that has the journal.
	JournalSecret(context.Context) (*kube.Metadata, error)
	// ListObjects returns the metadata of all objects of a kind.
	ListObjects(ctx context.Context, path, plural, namespace string) (*kube.List[kube.Metadata], error)
}

// secretSource is the data source that returns one Secret.
const secretSource = "kubernetes_secret_v1"

// addOwnLists adds the runner's own list to what a plan has read, for each create whose provider has returned no list
// and works on the runner's cluster. That takes one more plan, and none if no list is missing.
func (s *Search) addOwnLists(ctx context.Context, lists lookups, asked map[string]Create) error {
	asked = maps.Clone(asked)
	maps.DeleteFunc(asked, func(name string, _ Create) bool { return lists.read[kubernetesList+"."+name] != nil })
	if len(asked) == 0 || s.OwnCluster == nil {
		return nil
	}
	ctx, cancel := s.Steps.Stop.Context(ctx)
	defer cancel()
	journal, err := s.OwnCluster.JournalSecret(ctx)
	if err != nil {
		return err
	}
	blocks := map[string]map[string]body{}
	for name, c := range asked {
		metadata := map[string]string{"namespace": journal.Namespace, "name": journal.Name}
		blocks[name] = map[string]body{secretSource: {"provider": encode(c.Provider.Reference()), "metadata": encode(metadata)}}
	}
	secrets, err := s.planBlocks(ctx, asked, blocks, noDebugLog)
	for name, c := range asked {
		for _, read := range secrets.read[secretSource+"."+name] {
			// A cluster that was cloned from a snapshot of etcd has the same UIDs, but not the later writes.
			if read["metadata.0.uid"] == string(journal.UID) && read["metadata.0.resource_version"] == journal.ResourceVersion {
				list, refusal := s.ownList(ctx, provider.CollectionOf(c.Type, c.After))
				lists.read[kubernetesList+"."+name], err = list, cmp.Or(err, refusal)
			}
		}
	}
	return err
}

func (s *Search) ownList(ctx context.Context, in provider.Collection) (list []object.Attributes, err error) {
	path, plural := in.Resource()
	listed, err := s.OwnCluster.ListObjects(ctx, path, plural, in.Namespace)
	if err != nil {
		return nil, err
	}
	data, _ := json.Marshal(listed) // cannot fail for this type
	list = make([]object.Attributes, 1)
	return list, json.Unmarshal(data, &list[0])
}
