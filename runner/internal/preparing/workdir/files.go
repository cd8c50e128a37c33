package workdir

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Exists reports whether the path exists. After an error it is not known: do not take the path for
// missing then, or its content may be overwritten or orphaned.
func Exists(path string) (bool, error) {
	_, err := os.Stat(path)
	if Absent(err) {
		return false, nil
	}
	return err == nil, err
}

// Absent reports whether an error proves that the path does not exist.
func Absent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// Relink replaces whatever is at the path link with a symbolic link to target.
func Relink(target, link string) error {
	if err := os.RemoveAll(link); err != nil {
		return err
	}
	return os.Symlink(target, link)
}

// List returns the sorted paths in a directory whose names have this prefix and suffix. A
// missing directory has none. Unlike filepath.Glob, List returns an error if the directory
// cannot be read.
func List(dir, prefix, suffix string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if Absent(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var found []string
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix) {
			found = append(found, filepath.Join(dir, name))
		}
	}
	return found, nil
}

// Flock locks a file. If someone else has locked it, Flock returns the error that it was given.
func Flock(path string, busy error) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		err = busy
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// CheckWritable creates and removes a file in dir, named as by os.CreateTemp.
func CheckWritable(dir, pattern string) error {
	file, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return err
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// Sum returns the SHA-256 of a file's content.
func Sum(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, file)
	return hash.Sum(nil), err
}
