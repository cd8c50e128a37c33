// Package atomicfile writes files so that, after a kill or a power failure at any moment, a path has
// either its old content or all of the new.
package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Write replaces the file at path. The mode is not reduced by the umask.
func Write(path string, content io.Reader, mode fs.FileMode) error {
	return WriteVia(path, content, mode, os.Rename)
}

// WriteVia is like [Write], but the caller puts the file in place. The function place gets a complete temporary file in
// the directory of path. It moves or links that file to path, or returns an error to refuse the write.
func WriteVia(path string, content io.Reader, mode fs.FileMode, place func(temporary, path string) error) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".captf-*")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = io.Copy(file, content)
	if err = errors.Join(err, ifPossible(file.Chmod(mode)), file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := place(file.Name(), path); err != nil {
		return err
	}
	return ifPossible(syncDir(filepath.Dir(path)))
}

// syncDir makes a new name in a directory survive a power failure.
func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// ifPossible returns nil for the errors that mean that a chmod or a sync cannot be done here, and any other error
// unchanged. Some network shares have no file modes or cannot flush a directory, and a directory may be writable but
// not readable.
func ifPossible(err error) error {
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}
