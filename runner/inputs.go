package runner

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/runner/redact"
	"github.com/captf/captf-runner/runner/root"
)

// inputs is what an operation works with, read before it runs.
type inputs struct {
	module  *root.Module // what the root declares
	values  root.Inputs  // until the called modules are known
	private []string     // files with the user's secrets, to be removed at the end
	planKey []byte       // key for plan hashes, nil if there is none
}

// collectVariables gives the root the values of --var-file and --var, and hides the values of its
// sensitive variables, wherever they come from. environ is that of the children.
func (r *run) collectVariables(environ []string) error {
	in := &r.inputs
	own, err := readAutoLoaded(r.work.root)
	if err != nil {
		return fmt.Errorf("variables: %w", err)
	}
	given, err := r.opts.givenVariables(in.module)
	if err != nil {
		return err
	}
	for _, file := range slices.Concat(own, given) {
		if err := in.values.Add(file); err != nil {
			return fmt.Errorf("variables: %w: correct the file", err)
		}
	}
	for name, variable := range in.module.Variables {
		if value := getenv(environ, "TF_VAR_"+name); value != "" {
			// A file may override an invalid value; if none does, the runtime reports it.
			if file, err := variable.Assign(name, value); err == nil {
				_ = in.values.Add(file)
			}
		}
	}
	r.redact.Add(in.secrets()...)
	for i, name := range overridingNames(own, given) {
		path := filepath.Join(r.work.root, name)
		in.private = append(in.private, path)
		if err := os.WriteFile(path, given[i].Content, 0o600); err != nil {
			return workdirError(err)
		}
	}
	return nil
}

// secrets returns the values of the root's variables that are secret by name or by declaration.
func (in *inputs) secrets() (found []string) {
	names := slices.AppendSeq(in.values.Names(), maps.Keys(in.module.Variables))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if v := in.module.Variables[name]; v.Sensitive || redact.SecretVariable(name) {
			found = slices.Concat(found, v.Default, in.values.Leaves(name))
		}
	}
	return found
}

// inspectModules does for the modules that init has installed what was done for the root before.
func (r *run) inspectModules(ctx context.Context) error {
	tree, err := root.Installed(r.work.root, r.work.dataDir())
	if err != nil {
		return workdirError(err)
	}
	for _, path := range slices.Sorted(maps.Keys(tree)) {
		if path == "" {
			continue
		}
		if _, err := r.ignoresTofuFiles(ctx, "module "+path, tree[path]); err != nil {
			return err
		}
	}
	secrets, err := tree.Secrets(&r.inputs.values)
	if err != nil {
		return moduleError(err)
	}
	r.redact.Add(secrets...)
	r.inputs.values = root.Inputs{}
	return nil
}
