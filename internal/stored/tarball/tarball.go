// Package tarball defines the form in which a folder travels to a Job: a gzipped tar archive, cut into
// files that each fit into a Secret. They are named like the Secrets of a state, by [naming.Part].
package tarball

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner/naming"
)

// Unpack extracts an archive into a directory, and writes nothing outside that directory. path is the archive's first
// file. Unpack fails if any part is missing or damaged.
func Unpack(path, to string) error {
	var parts []io.Reader
	for {
		file, err := os.Open(naming.Part(path, len(parts)))
		if errors.Is(err, fs.ErrNotExist) && len(parts) > 0 {
			break
		}
		if err != nil {
			return err
		}
		defer file.Close()
		parts = append(parts, file)
	}
	dir, err := os.OpenRoot(to)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := extract(io.MultiReader(parts...), dir); err != nil {
		return fmt.Errorf("unpack %s: %w", path, err)
	}
	return nil
}

// Comparable returns files with a digest of the decompressed archive in place of its parts. Equal folders give equal
// results, whichever version of Go has compressed them. If there is no intact archive of this name, it returns files.
func Comparable(files map[string][]byte, archive string) map[string][]byte {
	others := maps.Clone(files)
	var parts []io.Reader
	for name := archive; files[name] != nil; name = naming.Part(archive, len(parts)) {
		parts = append(parts, bytes.NewReader(files[name]))
		delete(others, name)
	}
	digest := sha256.New()
	plain, err := gzip.NewReader(io.MultiReader(parts...))
	if err == nil {
		_, err = io.Copy(digest, plain)
	}
	if err != nil {
		return files
	}
	others[archive] = digest.Sum(nil)
	return others
}

func extract(compressed io.Reader, dir *os.Root) error {
	plain, err := gzip.NewReader(compressed)
	if err != nil {
		return err
	}
	for archive := tar.NewReader(plain); ; {
		h, err := archive.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, plain) // read to the end, so that gzip verifies its checksum
			return err
		}
		if err == nil {
			err = create(dir, h, archive)
		}
		if err != nil {
			return err
		}
	}
}

// create makes the file, directory or link of one archive entry. It keeps the entry's permissions, because a module may
// build an archive of its own from these files, which records them. It always adds the owner's right to read and write.
func create(dir *os.Root, h *tar.Header, content io.Reader) error {
	name, mode := filepath.Clean(h.Name), h.FileInfo().Mode().Perm()
	if err := dir.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeXGlobalHeader: // git archive writes one
		return nil
	case tar.TypeDir:
		return errors.Join(dir.MkdirAll(name, 0o700), dir.Chmod(name, mode|0o700))
	case tar.TypeSymlink:
		return dir.Symlink(h.Linkname, name)
	case tar.TypeReg:
		file, err := dir.Create(name)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, content)
		return errors.Join(err, file.Chmod(mode|0o600), file.Close())
	}
	return fmt.Errorf("%s is not a file, a directory or a symbolic link", h.Name)
}
