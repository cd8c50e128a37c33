package workdir

import (
	"bytes"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// ErroredState is the file in which a runtime leaves a state that it could not save, in the
// directory where it runs.
const ErroredState = "errored.tfstate"

// Parts of the names of states in a working directory.
const (
	keptPrefix    = "errored-" // from a run that died before it could rescue the state
	rescuedPrefix = "rescued-" // from a run that found no better place
	keptSuffix    = ".tfstate"
)

// Errored returns the file in which the runtime of this run would leave its state.
func (d *Dir) Errored() string { return filepath.Join(d.Root, ErroredState) }

// unsavedStates returns the errored.tfstate files anywhere in the root module's tree, and the states that earlier runs
// have kept in the working directory. After an error the caller must remove nothing, because what cannot be read may be
// a state.
func (d *Dir) unsavedStates() ([]string, error) {
	found, err := d.erroredStates()
	if err != nil {
		return nil, err
	}
	kept, err := d.KeptStates()
	return append(found, kept...), err
}

// DropErrored removes the errored.tfstate files from a tree that was just fetched from elsewhere. If they stayed, the
// next run would take them for unsaved states of this run, and push them.
func (d *Dir) DropErrored() error {
	found, err := d.erroredStates()
	for _, path := range found {
		if err := os.Remove(path); err != nil {
			return failure.Workdir(err)
		}
	}
	return err
}

// erroredStates returns the errored.tfstate files in the root module's tree. It does not follow symbolic links, which
// lead into the user's module.
func (d *Dir) erroredStates() ([]string, error) {
	var found []string
	err := filepath.WalkDir(filepath.Join(d.Path, "root"), func(path string, entry fs.DirEntry, err error) error {
		if Absent(err) {
			return nil
		}
		if err == nil && entry.Name() == ErroredState && entry.Type().IsRegular() {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		return nil, d.unseenError(err)
	}
	return found, nil
}

// KeptStates returns the states of earlier runs in the working directory, oldest first.
func (d *Dir) KeptStates() ([]string, error) {
	kept, err := List(d.Path, "", keptSuffix)
	if err != nil {
		return nil, d.unseenError(err)
	}
	return slices.DeleteFunc(kept, func(path string) bool { return !IsKept(filepath.Base(path)) }), nil
}

// IsKept reports whether a file has the name of a state that is kept for a later run to push.
func IsKept(name string) bool {
	return strings.HasSuffix(name, keptSuffix) && (strings.HasPrefix(name, keptPrefix) || strings.HasPrefix(name, rescuedPrefix))
}

// unseenError returns the error for a directory that cannot be searched for unsaved states.
func (d *Dir) unseenError(err error) error {
	return fmt.Errorf("look for a state that an earlier run could not save: %w: %s", err,
		failure.OrMoreFiles(err, "make the folder "+d.Path+" and everything in it readable, or name another with --workdir"))
}

// KeepErrored moves unsaved states out of the root before the root is emptied.
func (d *Dir) KeepErrored(log *slog.Logger) error {
	unsaved, err := d.unsavedStates()
	if err != nil {
		return err
	}
	for _, path := range unsaved {
		if filepath.Base(path) != ErroredState {
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return failure.Workdir(err)
		}
		kept := filepath.Join(d.Path, keptPrefix+strconv.FormatInt(info.ModTime().UnixNano(), 10)+keptSuffix)
		if err := os.Rename(path, kept); err != nil {
			return fmt.Errorf("keep the state that an earlier run could not save: %w", err)
		}
		log.Warn("an earlier run could not save its state", "kept", kept)
	}
	return d.noteBackends()
}

// BackendNote returns the file that records the backend of a kept state.
func BackendNote(kept string) string { return kept + ".backend" }

// WorkspaceNote returns the file that records the workspace of a kept state. Early releases of the runner did not write
// it.
func WorkspaceNote(kept string) string { return kept + ".workspace" }

// noteBackends records the backend of the states that the last run left. The directory still has the
// configuration of that run.
func (d *Dir) noteBackends() error {
	// That run may have been killed while the backend was redirected to its relay.
	if err := d.PutBackConfigured(); err != nil {
		return err
	}
	kept, err := d.KeptStates()
	if err != nil {
		return err
	}
	for _, path := range kept {
		if noted, _ := Exists(BackendNote(path)); noted {
			continue
		}
		data, err := os.ReadFile(d.Configured())
		if Absent(err) {
			continue
		}
		if err == nil {
			err = os.WriteFile(WorkspaceNote(path), []byte(d.Workspace()), 0o600)
		}
		if err == nil { // last, because a state that has this note is not looked at again
			err = os.WriteFile(BackendNote(path), data, 0o600)
		}
		if err != nil {
			return failure.Workdir(err)
		}
	}
	return nil
}

// WriteState writes the state to a file of its own, durably and atomically. An existing file of the
// same name has the same state.
func WriteState(dir string, s tfstate.File) (path string, err error) {
	path = filepath.Join(dir, fmt.Sprintf(rescuedPrefix+"%s-%d-%s"+keptSuffix, s.Lineage, s.Serial, s.Digest()[:8]))
	if err := atomicfile.Write(path, bytes.NewReader(s.Bytes), 0o600); err != nil {
		return "", err
	}
	return path, nil
}
