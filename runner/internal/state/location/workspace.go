package location

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/state/barestate"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// selection is a workspace that Terraform would use if the user ran it directly, while this run would use the workspace
// default. The run goes on only if the selected workspace has no state. The zero value means that none is selected.
type selection struct {
	workspace string
	by        string // what selects it, for an error
	root      string // the folder of the user's original root module, and not the run's copy
}

// CheckMounted looks at the user's original root module, in the folder origin, for signs that Terraform, run there
// directly, would use another state. It returns an error if the last init there had other backend settings. It also
// notes a selected workspace, for later checks.
func (l *Location) CheckMounted(origin string) error {
	data := cmp.Or(l.getenv("TF_DATA_DIR"), ".terraform")
	found := selection{workspace: l.getenv("TF_WORKSPACE"), by: "TF_WORKSPACE", root: origin}
	if found.workspace == "" {
		found.by = filepath.Join(data, "environment")
	}
	if !filepath.IsAbs(data) {
		data = filepath.Join(origin, data)
	}
	found.workspace = cmp.Or(found.workspace, barestate.SelectedIn(data), backend.DefaultWorkspace)
	if found.workspace != backend.DefaultWorkspace && l.from.Workspace == "" {
		l.selection = found
	}
	if data == l.dir.Data() { // this directory only has what the runner's own last init recorded
		return nil
	}
	return l.from.CheckInitialised(l.Settings, data)
}

// refusal returns the error for a selected workspace that has a state in this type of backend.
func (w selection) refusal(kind string) error {
	wayOn := "give " + shell.Join("--workspace="+w.workspace) + ", or --workspace=default if you mean that one"
	if kind == "kubernetes" {
		wayOn = "move that state with the runtime's state pull and state push into the workspace default of another secret_suffix, " +
			"use a variable in place of any terraform.workspace, and plan there first; " +
			"then, or if you mean this state, give --workspace=default"
	}
	return failure.Usagef("%s selects the workspace %q, which has a state, but the run would use the workspace default and could create everything again: %s",
		w.by, w.workspace, wayOn)
}

// CheckWorkspaceInSecrets returns an error if the user has selected another workspace than the run would use, and that
// workspace has a state in Secrets. Call it before init, which would leave an empty state behind.
func (l *Location) CheckWorkspaceInSecrets(ctx context.Context) error {
	if !l.InSecrets() || l.selection.workspace == "" {
		return nil
	}
	return l.Ask(ctx, "looking for the selected workspace", func(ctx context.Context) error {
		inUse, err := l.Cluster.WorkspaceIsInUse(ctx, l.selection.workspace)
		if inUse {
			return l.selection.refusal(l.Settings.Kind)
		}
		return err
	})
}

// checkListedWorkspace returns an error if the user has selected another workspace than the run would use, and
// `workspace list` shows that it exists. It is for the backends whose workspaces the runner cannot read itself.
func (l *Location) checkListedWorkspace(ctx context.Context) error {
	hasNoWorkspaces := l.Settings.Kind == "http"
	if l.selection.workspace == "" || l.InSecrets() || hasNoWorkspaces {
		return nil
	}
	var listed []byte
	err := l.steps.Read(ctx, step.Reading{Name: step.WorkspaceList, Args: []string{"workspace", "list"}}, func(out io.Reader) (err error) {
		listed, err = io.ReadAll(out)
		return err
	})
	if err != nil {
		return err
	}
	exists := slices.ContainsFunc(strings.Split(string(listed), "\n"), func(line string) bool {
		return strings.TrimSpace(strings.TrimPrefix(line, "* ")) == l.selection.workspace
	})
	// By default, local workspaces are stored inside the root module's folder, and the run's copy lacks them.
	if !exists && l.Settings.Kind == "local" {
		exists, err = barestate.HoldsResources(barestate.OfWorkspace(l.selection.root, l.selection.workspace))
	}
	if exists {
		return l.selection.refusal(l.Settings.Kind)
	}
	return err
}

// GuardWorkspaceName blocks deletes and replacements in an apply if the user has selected another workspace, and the
// configuration uses terraform.workspace. The run uses the workspace default, so without the guard it would replace the
// resources that are named after the selected workspace, for example in a state that was moved from there. Call it
// after init, which installs the modules.
func (l *Location) GuardWorkspaceName(op *operation.Operation) {
	if l.selection.workspace == "" || op.Op != naming.Apply || !op.Root.Mentions(usage.WorkspaceName()) {
		return
	}
	op.Found.WhyGuarded = fmt.Sprintf("%s selects the workspace %q, but terraform.workspace is default, so this apply stops if it would delete or replace a resource: "+
		"use a variable in place of terraform.workspace, or give --workspace=default if that name is right", l.selection.by, l.selection.workspace)
	l.steps.Console.Warn(op.Found.WhyGuarded)
}

// noSuchWorkspace is how init fails for a workspace that does not exist, unless the backend has only one.
var noSuchWorkspace = lazyregexp.New(`Currently\s+selected\s+workspace\s+\S+\s+does\s+not\s+exist`)

// explainNoWorkspace adds advice on what to do to the error of a run whose workspace does not exist.
func (l *Location) explainNoWorkspace(ctx context.Context, missing error) error {
	name := cmp.Or(l.Settings.Workspace, backend.DefaultWorkspace)
	missing = fmt.Errorf("--workspace %s: %w", name, missing)
	if l.IsOwnBackend() {
		found, err := l.readFirstSecret(ctx, l.Cluster)
		if err != nil {
			return err
		}
		if err := l.Cluster.CheckNeverPointed(found, l.fingerprint(), missing); err != nil {
			return err
		}
	}
	return failure.Usagef("%w: nothing was changed; check the name, or create the workspace with the runtime's `%s`", missing, shell.Join("workspace", "new", name))
}
