package local

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/state/barestate"
	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Workspace compares the Terraform workspace that a person has selected with the one that was selected at the last
// apply. A local run ignores workspaces, and always uses the same state. So a person who selects another workspace
// expects another state, but an apply would delete the resources of the earlier workspace.
type Workspace struct {
	home     Home
	selected string
	applied  string // empty if it is not known
}

// Workspace reads the selected workspace and that of the last apply. The argument variable is the value of
// TF_WORKSPACE, which takes precedence over what `workspace select` has left in the module.
func (h Home) Workspace(variable, module string) (Workspace, error) {
	w := Workspace{home: h, selected: cmp.Or(variable, barestate.Selected(module), h.Env, home.Default)}
	applied, err := os.ReadFile(w.file())
	if err != nil && !workdir.Absent(err) {
		return w, h.stateError(err)
	}
	w.applied = string(applied)
	return w, nil
}

func (w Workspace) file() string {
	return filepath.Join(w.home.Dir, home.Flat(w.home.Name)+".workspace")
}

// Switched reports whether the last apply was meant for another workspace.
func (w Workspace) Switched() bool { return w.applied != "" && w.applied != w.selected }

// Refusal returns the error for a run that would delete or edit resources after the workspace was switched.
func (w Workspace) Refusal() error {
	return fmt.Errorf("the last apply was meant for the workspace %q and this run for %q, but all workspaces share one state, "+
		"whose resources this run would delete or edit: nothing was changed; give each environment a state of its own with --state NAME, "+
		"or set TF_WORKSPACE as it was if you mean these resources", w.applied, w.selected)
}

// Record notes the selected workspace as that of the state.
func (w Workspace) Record() error {
	if w.applied == w.selected {
		return nil
	}
	if err := atomicfile.Write(w.file(), strings.NewReader(w.selected), 0o600); err != nil {
		return w.home.stateError(err)
	}
	return nil
}

// Forget removes the record of the workspace. Call it after a destroy, when the state has no resources left to protect.
func (w Workspace) Forget() { _ = os.Remove(w.file()) }

// GuardWorkspace keeps a local run from deleting what was applied for another workspace. A run with an approved plan is
// not guarded, because its reviewer has seen the deletes. The arguments are those of [Home.Workspace].
func (p *Project) GuardWorkspace(variable, module string) (err error) {
	p.workspace, err = p.Results.Home.Workspace(variable, module)
	if err != nil {
		return err
	}
	needsGuard := p.workspace.Switched() && p.Request.Approval.ExpectPlan == ""
	if !needsGuard {
		return nil
	}
	switch {
	case p.Request.Op == naming.Apply:
		p.Request.Approval.GuardDeletes = true
	case p.Request.Op == naming.Destroy, p.Request.Exec.Edits:
		return &failure.Error{Kind: result.KindBlocked, Err: p.workspace.Refusal()}
	}
	return nil
}

// claimWorkspace records the selected workspace before an apply or an import, which may be killed after it has added a
// resource. After a switch of the workspace it records nothing yet, because the run must first get past the guard
// against deletes.
func (p *Project) claimWorkspace() error {
	if p.Request.Op != naming.Apply && p.Request.Exec.Name != statecmd.Import || p.workspace.Switched() {
		return nil
	}
	return p.workspace.Record()
}

// settleWorkspace updates the record of the workspace after a run that has ended with err, and explains an apply that
// the guard has blocked. A run with -target changes nothing in the record, because resources of the earlier workspace
// may remain, and have to stay guarded.
func (p *Project) settleWorkspace(err error) {
	f, failed := errors.AsType[*failure.Error](err)
	if failed && f.Kind == result.KindBlocked && p.workspace.Switched() {
		f.Err = p.workspace.Refusal()
		return
	}
	succeededInFull := err == nil && p.Server != nil && len(p.Steps.Args.Targets) == 0
	if !succeededInFull {
		return
	}
	switch {
	case p.Request.Op == naming.Destroy:
		p.workspace.Forget()
	case p.Request.Op == naming.Apply && p.workspace.Switched():
		if err := p.workspace.Record(); err != nil {
			p.Steps.Console.Warn("the next apply guards its deletes too", "error", err)
		}
	}
}

// SelectedWorkspace returns the workspace that the person has selected. Call it after [Project.GuardWorkspace].
func (p *Project) SelectedWorkspace() string { return p.workspace.selected }
