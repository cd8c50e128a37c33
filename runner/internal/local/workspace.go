package local

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/atomicfile"
	"github.com/captf/captf-runner/runner/internal/home"
	"github.com/captf/captf-runner/runner/internal/workdir"
)

// Workspace compares the workspace that a person has selected with that of the last apply. No run uses
// it, so whoever selects another one expects another state, and would delete the resources of this one.
type Workspace struct {
	home     Home
	selected string
	applied  string // empty if it is not known
}

// Workspace reads both. variable is the value of TF_WORKSPACE, which comes before what `workspace select`
// has left in the module.
func (h Home) Workspace(variable, module string) (Workspace, error) {
	inModule, _ := os.ReadFile(filepath.Join(module, ".terraform", "environment"))
	w := Workspace{home: h, selected: cmp.Or(variable, strings.TrimSpace(string(inModule)), h.Env, home.Default)}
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

// Refusal returns why a run that has switched deletes nothing.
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

// Forget is for a state that has nothing left to guard.
func (w Workspace) Forget() { _ = os.Remove(w.file()) }
