package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/barestate"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// selection is a workspace that the bare runtime would use, while the run uses default. The run goes on only if that
// workspace has no state. The zero value stands for none.
type selection struct {
	workspace string
	by        string // what selects it, for an error
	root      string // the root as its author keeps it
}

// checkMounted looks at what else the bare runtime would go by in origin, which is the root as its author keeps it: the
// settings of its last init, and the selected workspace. The runner never refuses the Job of a launcher or of CAPTF for
// these, because its deletion could get stuck.
func (s *setup) checkMounted(o Options, from backend.Sources, origin string) error {
	changes := o.Op == naming.Apply || o.Op == naming.Destroy
	if !changes || jobmark.IsLaunched(o.JobName) || o.Dialect == result.CAPTF {
		return nil
	}
	data := cmp.Or(s.getenv("TF_DATA_DIR"), ".terraform")
	found := selection{workspace: s.getenv("TF_WORKSPACE"), by: "TF_WORKSPACE", root: origin}
	if found.workspace == "" {
		found.by = filepath.Join(data, "environment")
	}
	if !filepath.IsAbs(data) {
		data = filepath.Join(origin, data)
	}
	found.workspace = cmp.Or(found.workspace, barestate.SelectedIn(data), backend.DefaultWorkspace)
	if found.workspace != backend.DefaultWorkspace && o.Workspace == "" {
		s.selection = found
	}
	if data == s.dir.Data() { // that is what the runner's last init has recorded
		return nil
	}
	return from.CheckInitialised(s.settings, data)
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

// checkWorkspaceInSecrets looks for the selected workspace by a request. It comes before init, which would leave an empty state.
func (s *setup) checkWorkspaceInSecrets(ctx context.Context) error {
	cluster, inSecrets := s.backend.(*kubernetes.Backend)
	if !inSecrets || s.selection.workspace == "" {
		return nil
	}
	return s.askCluster(ctx, "looking for the selected workspace", func(ctx context.Context) error {
		inUse, err := cluster.WorkspaceIsInUse(ctx, s.selection.workspace)
		if inUse {
			return s.selection.refusal(s.settings.Kind)
		}
		return err
	})
}

// checkListedWorkspace asks the runtime for the selected workspace, if the runner has no access of its own to the state.
func (s *setup) checkListedWorkspace(ctx context.Context) error {
	_, inSecrets := s.backend.(*kubernetes.Backend)
	hasNoWorkspaces := s.settings.Kind == "http"
	if s.selection.workspace == "" || inSecrets || hasNoWorkspaces {
		return nil
	}
	var listed []byte
	err := s.steps.Read(ctx, step.Reading{Name: step.WorkspaceList, Args: []string{"workspace", "list"}}, func(out io.Reader) (err error) {
		listed, err = io.ReadAll(out)
		return err
	})
	if err != nil {
		return err
	}
	exists := slices.ContainsFunc(strings.Split(string(listed), "\n"), func(line string) bool {
		return strings.TrimSpace(strings.TrimPrefix(line, "* ")) == s.selection.workspace
	})
	if !exists && s.settings.Kind == "local" { // by default its workspaces are in the root, whose copy lacks them
		exists, err = barestate.HoldsResources(barestate.OfWorkspace(s.selection.root, s.selection.workspace))
	}
	if exists {
		return s.selection.refusal(s.settings.Kind)
	}
	return err
}

var workspaceName = lazyregexp.New(`\b(terraform|tofu)\.workspace\b`)

// guardWorkspaceName keeps an apply from replacing what is named after the selected workspace, as in a state that was
// moved from there. It follows init, which has installed the modules.
func (s *setup) guardWorkspaceName(context.Context) error {
	isUnreviewedApply := s.request.Op == naming.Apply && s.dropRule.IsStrict()
	if s.selection.workspace == "" || !isUnreviewedApply || !s.root.Mentions(workspaceName()) {
		return nil
	}
	s.operation.Approval.GuardDeletes = true
	s.steps.Console.Warn(fmt.Sprintf("%s selects the workspace %q, but terraform.workspace is default, so this apply stops if it would delete or replace a resource: "+
		"use a variable in place of terraform.workspace, or give --workspace=default if that name is right", s.selection.by, s.selection.workspace))
	return nil
}

var noSuchWorkspace = lazyregexp.New(`Currently\s+selected\s+workspace\s+\S+\s+does\s+not\s+exist`)

// runInit runs init. That fails for a workspace which does not exist, unless the backend has only one.
func (s *setup) runInit(ctx context.Context) error {
	err := s.operation.Init(ctx)
	if f, failed := errors.AsType[*failure.Error](err); failed && noSuchWorkspace().MatchString(f.Tail) {
		return s.explainNoWorkspace(ctx, backend.ErrNoWorkspace)
	}
	return err
}

// explainNoWorkspace adds the way on to the error of a run whose workspace does not exist.
func (s *setup) explainNoWorkspace(ctx context.Context, missing error) error {
	name := cmp.Or(s.settings.Workspace, backend.DefaultWorkspace)
	missing = fmt.Errorf("--workspace %s: %w", name, missing)
	if s.own != nil {
		if err := s.own.CheckNeverPointed(ctx, missing); err != nil {
			return err
		}
	}
	return failure.Usagef("%w: nothing was changed; check the name, or create the workspace with the runtime's `%s`", missing, shell.Join("workspace", "new", name))
}
