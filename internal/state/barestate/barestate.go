// Package barestate finds the states that a runtime without a backend has left in a root. A run that
// does not start from them would create everything again.
package barestate

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/captf/captf-runner/internal/state/envelope"
)

// File is the name of such a state.
const File = "terraform.tfstate"

// workspaces is the folder that has the states of other workspaces than default.
const workspaces = File + ".d"

// OfWorkspace returns the path of the state of such a workspace.
func OfWorkspace(root, workspace string) string {
	return filepath.Join(root, workspaces, workspace, File)
}

// Find returns the first state of any workspace that may hold resources, or "" if there is none. That
// of the preferred workspace comes first.
func Find(root, preferred string) (string, error) {
	entries, err := os.ReadDir(filepath.Join(root, workspaces))
	if err != nil && !absent(err) {
		return "", err
	}
	files := []string{filepath.Join(root, File)}
	for _, workspace := range entries {
		at := len(files)
		if workspace.Name() == preferred {
			at = 0
		}
		files = slices.Insert(files, at, OfWorkspace(root, workspace.Name()))
	}
	for _, path := range files {
		if holds, err := HoldsResources(path); holds || err != nil {
			return path, err
		}
	}
	return "", nil
}

// Workspace returns the workspace of a state that [Find] has found in root.
func Workspace(root, path string) string {
	if path == filepath.Join(root, File) {
		return "default"
	}
	return filepath.Base(filepath.Dir(path))
}

// Selected returns the workspace that `workspace select` has left in a root, or "" if it has left none.
func Selected(root string) string { return SelectedIn(filepath.Join(root, ".terraform")) }

// SelectedIn is like [Selected], for the runtime's data directory.
func SelectedIn(data string) string {
	name, _ := os.ReadFile(filepath.Join(data, "environment"))
	return strings.TrimSpace(string(name))
}

// HoldsResources reports whether a state has resources. It returns true for a damaged or encrypted
// state, which may have some.
func HoldsResources(path string) (bool, error) {
	data, err := os.ReadFile(path)
	if absent(err) || err == nil && len(bytes.TrimSpace(data)) == 0 {
		return false, nil
	}
	var state struct{ Resources []struct{} }
	e, unread := envelope.Parse(data)
	known := unread == nil && !e.Encrypted() && e.Version == envelope.Version && json.Unmarshal(data, &state) == nil
	return !known || len(state.Resources) > 0, err
}

func absent(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) }
