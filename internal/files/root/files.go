package root

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// unknown reports whether a file may be valid but could not be read, because a disk failed or the
// process has too many open files. All other errors of [hclfile.Read] are due to the file itself, and the
// runtime will report them.
func unknown(err error) bool {
	for _, own := range []error{nil, hclfile.ErrTooLarge, hclfile.ErrNotRegular, fs.ErrNotExist, fs.ErrPermission, syscall.ELOOP} {
		if errors.Is(err, own) {
			return false
		}
	}
	return true
}

// HasConfig reports whether dir has a configuration file at its top level, as a module must.
// It returns an error if dir cannot be read.
func HasConfig(dir string) (bool, error) {
	names, err := list(dir)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(names, func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err == nil && info.Mode().IsRegular()
	}), nil
}

// dialect selects the files that a runtime reads from the sorted names of all configuration files.
type dialect func(names []string) []string

func openTofu(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		base, ext := hclfile.Split(name)
		twin, isTF := map[string]string{".tf": ".tofu", ".tf.json": ".tofu.json"}[ext]
		return isTF && slices.Contains(names, base+twin)
	})
}

func terraform(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, ext := hclfile.Split(name)
		return strings.HasPrefix(ext, ".tofu")
	})
}

// list returns the sorted names of the configuration files in dir that either runtime reads. It
// includes links, as the runtimes do: a mounted Secret consists of them.
func list(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if !e.IsDir() && IsConfig(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// IsConfig reports whether OpenTofu or Terraform reads a file of this name as configuration.
func IsConfig(name string) bool {
	_, ext := hclfile.Split(name)
	return ext != "" && !strings.HasPrefix(name, ".")
}
