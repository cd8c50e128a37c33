package runner

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner/root"
)

// copyConfig copies every regular top-level file of the rendered configuration into the root, and
// links its directories. It skips hidden files, such as those in which a mounted Secret keeps its versions.
// It also skips a state that a manual run could not save and left there: if a step failed, that
// state would be pushed over the true one.
func (w workspace) copyConfig(from string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return configError(err)
	}
	for _, entry := range entries {
		if root.IsHidden(entry.Name()) || entry.Name() == erroredState {
			continue
		}
		source := filepath.Join(from, entry.Name())
		info, err := os.Stat(source) // follows links, of which a mounted Secret consists
		if err != nil {
			return configError(err)
		}
		if info.IsDir() {
			if err := os.Symlink(source, filepath.Join(w.root, entry.Name())); err != nil {
				return workdirError(err)
			}
		}
		if !info.Mode().IsRegular() {
			continue
		}
		if err := copyFile(source, filepath.Join(w.root, entry.Name()), 0o600|info.Mode().Perm()&0o100, configError); err != nil {
			return err
		}
	}
	return w.checkRoot(from)
}

// checkRoot returns an error for a root without configuration. With only variables in it, or only a
// backend block, a runtime would destroy everything in the state.
func (w workspace) checkRoot(from string) error {
	found, err := root.HasConfig(w.root)
	if err != nil {
		return workdirError(err)
	}
	if !found {
		return fmt.Errorf("config %s has no .tf, .tf.json, .tofu or .tofu.json file at its top level: name the directory of the rendered root with --config", from)
	}
	return nil
}

// copyFile copies a file into the working directory. An error about the source is passed to
// sourceError.
func copyFile(from, to string, mode os.FileMode, sourceError func(error) error) error {
	in, err := os.Open(from)
	if err != nil {
		return sourceError(err)
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return workdirError(err)
	}
	_, err = io.Copy(out, in)
	if err = errors.Join(err, out.Close()); err != nil {
		return workdirError(err)
	}
	return nil
}
