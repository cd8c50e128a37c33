package runner

import (
	"cmp"
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// checkFormerNamespace refuses a run if namespace has a state with its suffix, although the root's block names another.
// An earlier release may have made that state for this root, or it may be another root's. Only a person knows.
func checkFormerNamespace(ctx context.Context, s *setup, from backend.Sources, namespace string) error {
	former, err := backend.Choose(from.InNamespace(namespace))
	if err != nil {
		return err
	}
	differs := fmt.Sprintf("root: the backend block of %s names another namespace than %s", from.Module.Backend.File, namespace)
	cluster, err := kubernetes.Open(former.State, s.dir.Root)
	if err != nil {
		return failure.Usagef("%s, and the runner cannot tell whether that has a state too: "+
			"name the one that you mean with --backend-config namespace=NAME: %w", differs, err)
	}
	var inUse bool
	err = s.askCluster(ctx, "looking for the state", func(ctx context.Context) (err error) {
		inUse, err = cluster.IsSeenInUse(ctx)
		return err
	})
	if err != nil || !inUse {
		return err
	}
	flag := func(namespace string) string { return shell.Join("--backend-config", "namespace="+namespace) }
	return failure.Usagef("%s, which has a state with the same suffix: if this root has made that state, give %s; "+
		"otherwise give %s, which starts empty unless it has a state too; if both have resources, first compare them with the runtime's state pull",
		differs, flag(namespace), flag(cmp.Or(s.settings.Values["namespace"], "NAME")))
}
