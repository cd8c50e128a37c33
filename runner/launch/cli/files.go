package cli

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"syscall"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/root"
)

// maxFile is the maximum size of a file of the root in bytes. A whole Secret holds no more.
const maxFile = 1 << 20

// cliConfigName is the name of --cli-config among the files. It is hidden, so the runner does not
// copy it into the root.
const cliConfigName = ".captf.tfrc"

// files returns the files of the root, and the names of those that contain variables.
func (o *options) files() (files map[string][]byte, varFiles []string, err error) {
	given, variables, err := o.variableFiles()
	if err != nil {
		return nil, nil, err
	}
	files = map[string][]byte{}
	for _, file := range given {
		files[file.Name], varFiles = file.Content, append(varFiles, file.Name)
	}
	if o.cliConfig != "" {
		if files[cliConfigName], err = readFile(o.cliConfig); err != nil {
			return nil, nil, unread("--cli-config", err)
		}
	}
	if o.dir != "" {
		return files, varFiles, addRoot(files, o.dir)
	}
	passed, err := o.passedVariables()
	if err != nil {
		return nil, nil, err
	}
	calling, err := launch.Root{Source: o.module, Declared: append(variables, passed...), Outputs: o.outputs}.Files()
	maps.Copy(files, calling)
	return files, varFiles, err
}

// mayHoldSecrets reports whether the files of the root have any of the user's content.
func (o *options) mayHoldSecrets() bool {
	return o.dir != "" || len(o.variables) > 0 || o.cliConfig != ""
}

// unread returns the error for a file that a flag names. It is a usage error, unless too many files
// are open.
func unread(flag string, err error) error {
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		return fmt.Errorf("%s: %w: raise the limit, ulimit -n", flag, err)
	}
	return cmdline.Usagef("%s: %w", flag, err)
}

// addRoot adds the regular files of a directory, by the same rules as the runner.
func addRoot(files map[string][]byte, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return unread("-f", err)
	}
	configured := false
	for _, entry := range entries {
		name := entry.Name()
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			return unread("-f", err)
		}
		if root.IsHidden(name) || !info.Mode().IsRegular() {
			continue
		}
		if len(validation.IsConfigMapKey(name)) > 0 {
			return cmdline.Usagef("-f: a Secret cannot hold the file %q: use letters, digits, '-', '_' and '.' only", name)
		}
		if _, taken := files[name]; taken {
			return cmdline.Usagef("-f: the name %s is needed for a --var or --var-file: rename the file", name)
		}
		if files[name], err = readFile(filepath.Join(dir, name)); err != nil {
			return unread("-f", err)
		}
		configured = configured || root.IsConfig(name)
	}
	if !configured {
		return cmdline.Usagef("-f %s: it has no .tf, .tf.json, .tofu or .tofu.json file", dir)
	}
	return nil
}

// foldersOf returns the directories that addRoot leaves out.
func foldersOf(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // addRoot has reported the error
	for _, entry := range entries {
		if entry.IsDir() && !root.IsHidden(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	return names
}

func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil && info.Size() > maxFile {
		return nil, fmt.Errorf("%s has %d bytes, which is more than a Secret holds", path, info.Size())
	}
	if err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}
