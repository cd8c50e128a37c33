package input

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// FindMirror returns the provider mirror in dir, or "" if there is none. The default path may be missing, but a path
// that the user has given has to exist.
func FindMirror(dir string) (string, error) {
	info, err := os.Stat(dir)
	named := dir != naming.ProvidersPath
	switch {
	case dir == "" || errors.Is(err, fs.ErrNotExist) && !named:
		return "", nil
	case err != nil && named:
		return "", failure.Usagef("--providers: %w: name a filesystem mirror, or leave the flag out", err)
	case err != nil:
		return "", fmt.Errorf("providers: %w", err)
	case !info.IsDir():
		return "", failure.Layoutf("providers %s is not a directory: make it a filesystem mirror, or name one with --providers", dir)
	}
	if !named {
		return dir, nil
	}
	found, err := isDeep(dir, 3)
	switch {
	case err != nil:
		return "", fmt.Errorf("--providers: %w: %s", err, failure.OrMoreFiles(err, "make the filesystem mirror readable, or name another"))
	case !found:
		return "", failure.Usagef("--providers %s is not a filesystem mirror, which has HOST/NAMESPACE/TYPE folders: name one, or leave the flag out", dir)
	}
	return dir, nil
}

// isDeep reports whether there is anything this many levels below dir. It returns an error only if
// a directory could not be read and nothing was found elsewhere.
func isDeep(dir string, levels int) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, syscall.ENOTDIR) {
		return false, nil
	}
	if levels == 1 || err != nil {
		return len(entries) > 0, err
	}
	var unread error
	for _, entry := range entries {
		found, err := isDeep(filepath.Join(dir, entry.Name()), levels-1)
		if found {
			return true, nil
		}
		unread = cmp.Or(unread, err)
	}
	return false, unread
}
