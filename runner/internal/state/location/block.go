package location

import (
	"cmp"
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// These checks are for a backend block that may name another state than the run's other settings.

// checkFormerNamespace is called if the root module's backend block names another namespace than the runner's default.
// The argument is that default namespace. It refuses the run if the default namespace has a state with the same suffix.
// An earlier release, which ignored the block, may have made that state for this root module, or the state may belong
// to another root module. Only a person knows.
func (l *Location) checkFormerNamespace(ctx context.Context, namespace string) error {
	former, err := backend.Choose(l.from.InNamespace(namespace))
	if err != nil {
		return err
	}
	differs := fmt.Sprintf("root: the backend block of %s names another namespace than %s", l.from.Module.Backend.File, namespace)
	if l.Settings.Computes("namespace") {
		differs = fmt.Sprintf("root: the backend block of %s computes namespace, and may or may not name %s", l.from.Module.Backend.File, namespace)
	}
	cluster, err := kubernetes.Open(former.State, l.dir.Root)
	if err != nil {
		return failure.Usagef("%s, and the runner cannot tell whether that has a state too: "+
			"name the one that you mean with --backend-config namespace=NAME: %w", differs, err)
	}
	var inUse bool
	err = l.Ask(ctx, "looking for the state", func(ctx context.Context) (err error) {
		inUse, err = cluster.IsSeenInUse(ctx)
		return err
	})
	if err != nil || !inUse {
		return err
	}
	flag := func(namespace string) string { return shell.Join("--backend-config", "namespace="+namespace) }
	return failure.Usagef("%s, which has a state with the same suffix: if this root has made that state, give %s; "+
		"otherwise give %s, which starts empty unless it has a state too; if both have resources, first compare them with the runtime's state pull",
		differs, flag(namespace), flag(cmp.Or(l.Settings.Values["namespace"], "NAME")))
}

// overrideSuffix warns that the flags override the secret_suffix of the backend block, so that the run uses another
// state than the block names. With --own-backend, the user probably has a state at the block's suffix, and the run
// could create everything again. So with that flag, it refuses the run if the state which the flags name is empty. A
// dry run and a restore only get the warning.
func (l *Location) overrideSuffix(ctx context.Context) error {
	what := fmt.Sprintf("%s sets secret_suffix, but this run uses the %s", l.from.Module.Backend.File, l.Settings)
	if l.from.OwnBackend && !l.run.DryRun && l.run.Op != naming.Restore {
		cluster, err := kubernetes.Open(l.Settings, l.dir.Root)
		if err != nil {
			return failure.Usagef("root: %s: remove the settings from the backend block: %w", what, err)
		}
		found, err := l.readFirstSecret(ctx, cluster)
		if err != nil {
			return err
		}
		if !found.Inhabited {
			return failure.Usagef("root: %s, which has nothing: bring the state in with captf state push, or remove secret_suffix to start with an empty one", what)
		}
	}
	l.steps.Console.Warn(what + ": if the state is there, remove secret_suffix from the backend block; if it is at the block's suffix, this run creates everything again")
	return nil
}
