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

	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/runner/launch"
)

// maxFile is the maximum size of a file of the root in bytes. A whole Secret holds no more.
const maxFile = 1 << 20

// inputs builds the Job's inputs from the flags, and reads the root module, variable files and settings that they name.
// It takes nothing from the last apply yet.
func (e Env) inputs(o *Options) (in inputs, err error) {
	in.Template, err = o.template()
	if err != nil {
		return in, err
	}
	in.usesRecord = !o.keepNothing
	in.namesSpot = o.isGiven("spot")
	in.dropsPolicy = o.policy == noPolicy
	in.call = launch.Root{Outputs: o.outputs, SensitiveOutputs: o.sensitive}
	// only the runner can read the module of --root, so assume that it may have a backend
	in.OwnBackend = o.root != ""
	var module *root.Module
	if o.dir != "" {
		module, err = root.Scan(o.dir)
		if err != nil {
			return in, unread("-f "+o.dir, err)
		}
	}
	if err := o.readVariables(&in, module, e); err != nil {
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

// checkPaths refuses a typed path that a commit has redirected to another file of this machine. The stack file checks
// its own paths.
func (o *Options) checkPaths() error {
	for _, f := range o.commandLine().Typed() {
		if !f.NamesFile() {
			continue
		}
		if err := repo.CheckTyped(f.Value, o.stackDir()); err != nil {
			return cmdline.Usagef("--%s %s: %w", f.Name, f.Value, err)
		}
	}
	return nil
}

// stackDir returns the folder of the stack file, or "" if there is none.
func (o *Options) stackDir() string {
	file := o.stackFile()
	if file == "" { // the flag is not set for a stack that the file lacks
		file, _ = stackfile.Find() // its error has ended the command before
	}
	if file == "" || file == cmdline.NoStackFile {
		return ""
	}
	return realPath(filepath.Dir(file))
}

// unread returns the error for a file or folder that a flag names and that could not be read. It is a usage error,
// unless the cause is that too many files are open.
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

// mayHaveOwnBackend reports whether the root module's backend block may choose where the state is: it is of another
// type than kubernetes, sets secret_suffix, or has settings that are not constants. If so, the runner decides which
// state is used.
func mayHaveOwnBackend(module *root.Module, dir string) bool {
	if module.Backend == nil {
		return false
	}
	constants, others := module.Backend.Settings(dir)
	return ownBackendOf(module) != nil || constants["secret_suffix"] != "" || len(others) > 0
}

// transientIn returns an uploaded file that must not be stored in the record of the apply, or "" if there is none. That
// is the file of --cli-config, or a variable file that sets an ephemeral variable. Only the image decides
// which runtime reads the module, so a variable counts if either would call it ephemeral.
func (o *Options) transientIn(uploaded []string, module *root.Module) string {
	given := func(path, flag string) bool {
		a, errA := os.Stat(path)
		b, errB := os.Stat(flag)
		return errA == nil && errB == nil && os.SameFile(a, b)
	}
	terraform, unread := root.ScanTerraform(o.dir)
	for _, path := range uploaded {
		if given(path, o.cliConfig) {
			return path
		}
		isVarFile := strings.HasSuffix(strings.TrimSuffix(path, ".json"), ".tfvars")
		if !isVarFile && !slices.ContainsFunc(o.variables, func(v variable) bool { return v.isFile && given(path, v.arg) }) {
			continue
		}
		variables, _ := splitFile(path) // Terraform reports an invalid file, if it reads that file at all
		for name := range variables {
			if unread != nil || module.Variables[name].Ephemeral || terraform.Variables[name].Ephemeral {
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
