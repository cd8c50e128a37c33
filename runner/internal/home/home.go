// Package home says where local runs keep the state of a module.
package home

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/barestate"
	"github.com/captf/captf-runner/runner/statesrv"
)

// Folder is the name of the directory in which local runs keep everything.
const Folder = ".captf"

// States is the subdirectory of a home for the states.
const States = "state"

// Home is where the state of a module is.
type Home struct {
	Dir  string // the Folder, absolute
	Name string // of the state in it
}

// StateDir returns the directory of the state and its history.
func (h Home) StateDir() string { return filepath.Join(h.Dir, States, Flat(h.Name)) }

// StatePath returns the file of the current state.
func (h Home) StatePath() string { return filepath.Join(h.StateDir(), "state.tfstate") }

// Flat returns the name of a state as a single file name. With a directory for each part of the
// name, one state could be inside the directory of another.
func Flat(name string) string { return strings.ReplaceAll(name, "/", "%2F") }

// In returns the home that a module gets if its first run starts in the directory start. Both
// paths are absolute. For a module below start the name is the relative path, so that modules of the
// same name have different states. For any other it is the last part of the path and a hash.
func In(start, module string) Home {
	relative, _ := filepath.Rel(start, module)
	h := Home{Dir: filepath.Join(start, Folder), Name: filepath.ToSlash(relative)}
	if relative != "." && filepath.IsLocal(relative) && isPlain(h.Name) {
		return h
	}
	sum := sha256.Sum256([]byte(module))
	if relative == "." {
		sum = sha256.Sum256([]byte("."))
	}
	h.Name = cmp.Or(plainName(filepath.Base(module)), "module") + "-" + hex.EncodeToString(sum[:4])
	return h
}

// isPlain reports whether a path can be the name of a state, and an argument that is not taken for
// a flag.
func isPlain(path string) bool {
	return statesrv.CheckName(path) == nil && !strings.HasPrefix(path, "-")
}

// plainName turns a file name into a valid name for a state.
func plainName(s string) string {
	s = strings.Map(func(r rune) rune {
		if statesrv.CheckName("x"+string(r)) != nil || r == '/' {
			return '-'
		}
		return r
	}, s)
	return strings.TrimLeft(s[:min(len(s), 64)], ".-")
}

// Candidates returns the homes that a module may have, the nearest first.
func Candidates(start, module string) (all []Home) {
	real, _ := filepath.EvalSymlinks(module)
	for _, module := range slices.Compact([]string{module, cmp.Or(real, module)}) {
		for _, dir := range append(Upwards(start), Upwards(module)...) {
			all = append(all, In(dir, module))
		}
	}
	return all
}

// Holds reports whether the state may have resources.
func (h Home) Holds() bool {
	holds, err := barestate.HoldsResources(h.StatePath())
	return h.Dir != "" && (holds || err != nil)
}

// NoteFile returns the file in a module that names a home which is not among its candidates.
func NoteFile(module string) string {
	return filepath.Join(module, Folder, "elsewhere.json")
}

// Noted returns that home, or the zero value.
func Noted(module string) (h Home) {
	data, _ := os.ReadFile(NoteFile(module))
	_ = json.Unmarshal(data, &h)
	return h
}

// State returns the file of a state with resources that local runs have made of a module, or "".
func State(start, module string) string {
	for _, h := range append(Candidates(start, module), Noted(module)) {
		if h.Holds() {
			return h.StatePath()
		}
	}
	return ""
}

// Upwards returns dir and every directory above it.
func Upwards(dir string) []string {
	if parent := filepath.Dir(dir); parent != dir {
		return append([]string{dir}, Upwards(parent)...)
	}
	return []string{dir}
}
