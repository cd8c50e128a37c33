package providercache

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// abandonedAfter is the age at which an unfinished entry counts as left by a killed run. It is far longer than it takes
// to copy a provider.
const abandonedAfter = time.Hour

// Keep adds the packages that init has downloaded, and returns their names. Whatever fails, and
// whenever the run is killed, an entry is whole or absent.
func (c *Cache) Keep(ctx context.Context) (kept []string, err error) {
	c.sweep()
	selected := readLockFile(c.dir.LockFile())
	for _, id := range packages(c.dir.Installed()) {
		// A link leads to the cache or to another mirror. A package that the lock file does not select
		// is left from an earlier run, which may have had other sources.
		info, unread := os.Lstat(filepath.Join(c.dir.Installed(), string(id)))
		if unread != nil || !info.IsDir() || selected.pins[id.provider()].version != id.version() {
			continue
		}
		if failed := c.keep(ctx, id); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", id, failed))
		} else {
			kept = append(kept, string(id))
		}
	}
	return kept, err
}

func (c *Cache) keep(ctx context.Context, id packageID) error {
	entry, draft := filepath.Join(c.shelf, string(id)), filepath.Join(c.path, incomingDir, rand.Text())
	defer os.RemoveAll(draft)
	hash, err := copyPackage(ctx, filepath.Join(draft, packageDir), filepath.Join(c.dir.Installed(), string(id)))
	if err != nil {
		return err
	}
	if err := publish(draft, entry, hash); err != nil {
		return err
	}
	if pin := c.lock.pins[id.provider()]; !pin.allows(id.version(), hash) {
		return os.WriteFile(filepath.Join(entry, pin.receipt()), nil, 0o666)
	}
	return nil
}

// publish renames a finished draft folder to the cache entry. It is no error if another run has published the same
// package first.
func publish(draft, entry, hash string) error {
	err := writeSynced(filepath.Join(draft, hashFile), 0o644, func(w io.Writer) error {
		_, err := io.WriteString(w, hash)
		return err
	})
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(entry), 0o777)); err != nil {
		return err
	}
	err = os.Rename(draft, entry) // never replaces a directory that has files
	switch has, unread := os.ReadFile(filepath.Join(entry, hashFile)); {
	case unread != nil:
		return errors.Join(err, unread)
	case string(has) != hash:
		return fmt.Errorf("%s has another package of this version, %s instead of %s", entry, has, hash)
	}
	return nil
}

// sweep removes the unfinished entries that killed runs have left.
func (c *Cache) sweep() {
	incoming := filepath.Join(c.path, incomingDir)
	drafts, _ := os.ReadDir(incoming) // what stays costs only space
	for _, draft := range drafts {
		if info, err := draft.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			c.discard(filepath.Join(incoming, draft.Name()))
		}
	}
}

// copyPackage copies the files of a package, and returns their checksum.
func copyPackage(ctx context.Context, to, from string) (string, error) {
	return checksum(from, func(name string) ([]byte, error) {
		path := filepath.Join(to, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return nil, err
		}
		return copyFile(ctx, path, filepath.Join(from, name))
	})
}

// checksum returns the h1: checksum of the package in a folder. That is a SHA-256 of the lines that sha256sum prints
// for its files, in the order of their names. sumOf returns the SHA-256 of one file.
func checksum(from string, sumOf func(name string) ([]byte, error)) (string, error) {
	var names []string
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || d.IsDir():
			return err
		case !d.Type().IsRegular():
			return fmt.Errorf("%s is not a regular file", name)
		}
		names = append(names, name)
		return nil
	})
	if err != nil {
		return "", err
	}
	slices.Sort(names)
	lines := sha256.New()
	for _, name := range names {
		sum, err := sumOf(name)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(lines, "%x  %s\n", sum, name)
	}
	return "h1:" + base64.StdEncoding.EncodeToString(lines.Sum(nil)), nil
}

func copyFile(ctx context.Context, to, from string) (sum []byte, _ error) {
	in, err := os.Open(from)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	err = writeSynced(to, info.Mode().Perm(), func(w io.Writer) error {
		for ctx.Err() == nil {
			if _, err := io.CopyN(io.MultiWriter(w, hash), in, 1<<20); err == io.EOF {
				return nil
			} else if err != nil {
				return err
			}
		}
		return context.Cause(ctx)
	})
	return hash.Sum(nil), err
}

// writeSynced creates a file whose content outlasts a power cut after the rename that publishes it.
func writeSynced(path string, mode fs.FileMode, write func(io.Writer) error) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	if err = write(file); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}
