// Package local stands in for the controller when a person runs a module without a cluster. It finds
// the module's state and serves it, and hands the run what killed ones left behind.
package local

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/atomicfile"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/statesrv"
	"github.com/captf/captf-runner/runner/statesrv/store/dir"
)

// Subdirectories of localDir for states, and for results and related documents.
const (
	statesDir  = "state"
	resultsDir = "results"
)

// Home is where the state of a module is.
type Home struct {
	Dir  string // the workdir.LocalFolder, absolute
	Name string // of the state in it
}

// Workdir returns the default working directory.
func (h Home) Workdir() string { return filepath.Join(h.Dir, "work", flat(h.Name)) }

// Journal returns the file of the state's journal.
func (h Home) Journal() string { return filepath.Join(h.Dir, flat(h.Name)+".journal") }

func (h Home) stateDir() string  { return filepath.Join(h.Dir, statesDir, flat(h.Name)) }
func (h Home) statePath() string { return filepath.Join(h.stateDir(), "state.tfstate") }

// flat returns the name of a state as a single file name. With a directory for each part of the
// name, one state could be inside the directory of another.
func flat(name string) string { return strings.ReplaceAll(name, "/", "%2F") }

// HomeIn returns the home that a module gets if its first run starts in the directory start. Both
// paths are absolute. For a module below start the name is the relative path, so that modules of the
// same name have different states. For any other it is the last part of the path and a hash.
func HomeIn(start, module string) Home {
	relative, _ := filepath.Rel(start, module)
	h := Home{Dir: filepath.Join(start, workdir.LocalFolder), Name: filepath.ToSlash(relative)}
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

// Create creates the folder, unless it exists, so that git ignores it: a state contains secrets.
// Whoever writes there next reports a failure.
func (h Home) Create() {
	if os.Mkdir(h.Dir, 0o700) == nil {
		_ = os.WriteFile(filepath.Join(h.Dir, ".gitignore"), []byte("*\n"), 0o600)
	}
}

// CheckOwner returns an error if root would write into the folder of another user, who could not
// read the files later.
func (h Home) CheckOwner() error {
	if uid, foreign := dir.Foreign(h.Dir); foreign {
		return fmt.Errorf("%s belongs to the user with ID %[2]d, whose next run could not read what root writes there: "+
			"run this as that user, with sudo -u '#%[2]d'", h.Dir, uid)
	}
	return nil
}

// PlanKey returns the key for plan hashes that all local runs in this directory share.
func (h Home) PlanKey() ([]byte, error) {
	path := filepath.Join(h.Dir, "plan.key")
	there, err := workdir.Exists(path)
	if err == nil && !there {
		err = h.makePlanKey(path)
	}
	if err != nil {
		return nil, fmt.Errorf("plan key: %w: %s", err, h.hint(err))
	}
	return plan.ReadKey(path)
}

// makePlanKey creates the key atomically. If several runs do so at once, the first one wins.
func (h Home) makePlanKey(path string) error {
	if err := os.MkdirAll(h.Dir, 0o700); err != nil {
		return err
	}
	return atomicfile.WriteVia(path, strings.NewReader(rand.Text()+rand.Text()), 0o600, func(key, path string) error {
		if err := os.Link(key, path); err != nil && !errors.Is(err, os.ErrExist) {
			return os.Rename(key, path) // the file system does not support links
		}
		return nil
	})
}

// stateError returns the error for a problem with the directory of the states.
func (h Home) stateError(err error) error {
	return fmt.Errorf("local state: %w: %s", err, h.hint(err))
}

// hint tells the user what to do about a problem with the directory of the states.
func (h Home) hint(err error) string {
	if failure.DiskFull(err) {
		return "make room on the disk of " + h.Dir
	}
	if errors.Is(err, statesrv.ErrDamaged) {
		return "a run in another folder would start with an empty state"
	}
	return failure.OrMoreFiles(err, "make the folder "+h.Dir+" and everything in it writable")
}
