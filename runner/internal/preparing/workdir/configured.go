package workdir

import (
	"errors"
	"os"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

func (d *Dir) configuredAside() string { return d.Configured() + ".init" }

// ReplaceConfigured sets the file [Dir.Configured] aside, and writes another. After an error the file is as it was.
func (d *Dir) ReplaceConfigured(content []byte) error {
	if err := os.Rename(d.Configured(), d.configuredAside()); err != nil {
		return err
	}
	if err := os.WriteFile(d.Configured(), content, 0o600); err != nil {
		return errors.Join(err, d.PutBackConfigured())
	}
	return nil
}

// PutBackConfigured undoes [Dir.ReplaceConfigured], if there is anything to undo. It works on a full disk.
func (d *Dir) PutBackConfigured() error {
	if _, err := os.Lstat(d.configuredAside()); Absent(err) {
		return nil
	}
	return failure.Workdir(os.Rename(d.configuredAside(), d.Configured()))
}
