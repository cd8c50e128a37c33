// Package barestate finds the local state files that plain Terraform, without a backend, has left in a root module's
// directory. A run that ignored them would create all their resources again.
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

// File is the name of Terraform's local state file.
const File = "terraform.tfstate"

// workspaces is the folder that has the states of other workspaces than default.
const workspaces = File + ".d"

// OfWorkspace returns the path of the local state file of a workspace other than default.
func OfWorkspace(root, workspace string) string {
	return filepath.Join(root, workspaces, workspace, File)
}

// Find returns the path of a local state file in the directory root that may hold resources, or "" if there is none. It
// looks at all workspaces, starting with the workspace that the parameter preferred names.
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

// SelectedIn is like [Selected], but takes Terraform's data directory, which is usually .terraform.
func SelectedIn(data string) string {
	name, _ := os.ReadFile(filepath.Join(data, "environment"))
	return strings.TrimSpace(string(name))
}

// maxRead is the size in bytes up to which a state is read to see whether it has resources. No empty state comes near it.
const maxRead = 16 << 20

// HoldsResources reports whether the state file at path has resources. It returns true for a damaged, encrypted or huge
// state, which may have some, and false for a missing or empty file.
func HoldsResources(path string) (bool, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxRead {
		return true, nil
	}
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
