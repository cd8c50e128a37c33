package cli

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"syscall"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/runner/folder"
	"github.com/captf/captf-runner/runner/launch"
)

// maxFile is the maximum size of a file of the root in bytes. A whole Secret holds no more.
const maxFile = 1 << 20

// cliConfigName is the name of --cli-config among the files. It is hidden, so the runner does not
// copy it into the root.
const cliConfigName = ".captf.tfrc"

// files returns the files of the Job except those of -f, and the names of those that contain variables.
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
	if o.dir != "" || o.root != "" {
		return files, varFiles, nil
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

// addFolder adds the root of -f, and says what it takes from around it.
func (e Env) addFolder(found *object, dir string) error {
	upload, err := folder.Pack(dir)
	if err != nil {
		return unread("-f "+dir, err)
	}
	for name, content := range upload.Files {
		if _, taken := found.files[name]; taken {
			return cmdline.Usagef("-f: the name %s is needed for a --var or --var-file: rename the file", name)
		}
		found.files[name] = content
	}
	found.template.Root = upload.Root
	if len(upload.Above) > 0 {
		fmt.Fprintf(e.Err, "-f: the Job also gets %q\n", upload.Above)
	}
	if len(upload.Omitted) > 0 {
		fmt.Fprintf(e.Err, "warning: -f: the configuration names %q as a whole, but the Job gets only what is named inside\n", upload.Omitted)
	}
	return nil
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
