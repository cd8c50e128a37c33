package request

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/root"
)

// maxFile is the maximum size of a file of the root in bytes. A whole Secret holds no more.
const maxFile = 1 << 20

// inputs reads what the flags name.
func (e Env) inputs(o *Options) (in inputs, err error) {
	in.Template, err = o.template()
	if err != nil {
		return in, err
	}
	in.usesRecord = !o.keepNothing
	in.call = launch.Root{Outputs: o.outputs, SensitiveOutputs: o.sensitive}
	in.OwnBackend = o.root != "" // only the runner sees that root
	var module *root.Module
	if o.dir != "" {
		module, err = root.Scan(o.dir)
		if err != nil {
			return in, unread("-f "+o.dir, err)
		}
	}
	in.variables, err = o.variableFiles(module)
	if err != nil {
		return in, err
	}
	if o.dir != "" {
		in.folder = &upload{options: o, module: module, say: e.Say}
		in.OwnBackend = mayHaveOwnBackend(module, o.dir)
		in.backend = ownBackendOf(module)
	}
	in.Workspace = o.workspace
	in.BackendConfig, err = o.backendSettings(in.backend)
	if err != nil {
		return in, err
	}
	if !in.OwnBackend && (o.dir != "" || o.module != "") && (len(in.BackendConfig) > 0 || cmp.Or(o.workspace, "default") != "default") {
		return in, cmdline.Usagef("--backend-config and --workspace are for a root that declares a backend of its own: this one's state is in Secrets, under the stack's name")
	}
	in.VarFiles = slices.Sorted(maps.Keys(in.variables))
	if o.cliConfig != "" {
		in.cliConfig, err = readFile(o.cliConfig)
		if err != nil {
			return in, unread("--cli-config", err)
		}
	}
	return in, nil
}

// unread returns the error for a file that a flag names. It is a usage error, unless too many files
// are open.
func unread(flag string, err error) error {
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		return fmt.Errorf("%s: %w: raise the limit, ulimit -n", flag, err)
	}
	return cmdline.Usagef("%s: %w", flag, err)
}

func isBelow(path, dir string) bool {
	path, _ = filepath.Abs(path)
	dir, _ = filepath.Abs(dir)
	return subpath.Contains(dir, path)
}

// mayHaveOwnBackend reports whether the root may say where its state is. If so, the runner decides.
func mayHaveOwnBackend(module *root.Module, dir string) bool {
	if module.Backend == nil {
		return false
	}
	constants, others := module.Backend.Settings(dir)
	return ownBackendOf(module) != nil || constants["secret_suffix"] != "" || len(others) > 0
}

// transientIn returns one of the uploaded files that must not be kept: the CLI configuration, or one
// that sets an ephemeral variable.
func (o *Options) transientIn(uploaded []string, module *root.Module) string {
	given := func(path, flag string) bool {
		a, errA := os.Stat(path)
		b, errB := os.Stat(flag)
		return errA == nil && errB == nil && os.SameFile(a, b)
	}
	for _, path := range uploaded {
		if given(path, o.cliConfig) {
			return path
		}
		isVarFile := strings.HasSuffix(strings.TrimSuffix(path, ".json"), ".tfvars")
		if !isVarFile && !slices.ContainsFunc(o.variables, func(v variable) bool { return v.isFile && given(path, v.arg) }) {
			continue
		}
		variables, _ := splitFile(path) // the runtime reports an invalid one, if it reads it
		for name := range variables {
			if module.Variables[name].Ephemeral {
				return path
			}
		}
	}
	return ""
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
