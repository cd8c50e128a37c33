package runner

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// keepFormerNamespace lets a run stay with the state that an earlier release has made in namespace, although the root's
// block names another. Following the block would create everything again.
func keepFormerNamespace(ctx context.Context, s *setup, from backend.Sources, namespace string) error {
	const nameIt = "name the one that you mean with --backend-config namespace=NAME"
	former, err := backend.Choose(from.InNamespace(namespace))
	if err != nil {
		return err
	}
	differs := fmt.Sprintf("the backend block of %s names another namespace than %s", from.Module.Backend.File, namespace)
	formerCluster, err := kubernetes.Open(former.State, s.dir.Root)
	if err != nil {
		return failure.Usagef("root: %s, and the runner cannot tell whether that has a state too: %s: %w", differs, nameIt, err)
	}
	usesFormer, err := s.isSeenInUse(ctx, formerCluster)
	if !usesFormer {
		return err
	}
	if named, noAccess := kubernetes.Open(s.settings, s.dir.Root); noAccess == nil {
		usesBoth, err := s.isSeenInUse(ctx, named)
		if err != nil {
			return err
		}
		if usesBoth {
			return failure.Usagef("root: the backend block of %s names the namespace %s, but %s has a state with that suffix too, and both have resources: "+
				"compare them with the runtime's state pull, and %s", from.Module.Backend.File, named.Namespace(), namespace, nameIt)
		}
	}
	s.settings = former.State
	s.steps.Console.Warn(differs + ", but the run keeps using the state that is there: correct the block, or move the state")
	return nil
}

func (s *setup) isSeenInUse(ctx context.Context, cluster *kubernetes.Backend) (inUse bool, err error) {
	err = s.askCluster(ctx, "looking for the state", func(ctx context.Context) (err error) {
		inUse, err = cluster.IsSeenInUse(ctx)
		return err
	})
	return inUse && err == nil, err
}
