// Package planjson handles the file of --plan-json. A policy check trusts that file, so it either has the
// whole plan of the last run or does not exist.
package planjson

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/internal/files/atomicfile"
)

// Clear removes the file of an earlier run. It returns an error if path cannot become a plain file.
func Clear(path string) error {
	switch info, err := os.Lstat(path); {
	case errors.Is(err, fs.ErrNotExist):
		_, err = os.Stat(filepath.Dir(path))
		return err
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a plain file", path)
	}
	return os.Remove(path)
}

// Write writes the file so that only its owner can read it, because it has secrets.
func Write(path string, document []byte) error {
	return atomicfile.Write(path, bytes.NewReader(document), 0o600)
}

// Digest returns the SHA-256 of a plan's JSON. A run's result has this digest next to the plan hash, so that a reader
// can verify that the document belongs to that plan.
func Digest(document []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(document)) }

// Beside returns the path, next to a saved plan, at which a run keeps that plan's JSON while it reads it.
func Beside(savedPlan string) string { return savedPlan + ".json" }
