package request

import (
	"bytes"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/launch"
)

// shellVariables are the TF_VAR_ variables of the shell that runs captf launch.
type shellVariables struct {
	values map[string]string // the values by their full names, such as TF_VAR_region
	taken  []string          // the root module's variables that have got one of these values
	// inJob reports whether the Job has a variable of this name in its own environment.
	inJob func(t launch.Template, key string) bool
}

func readShell(ctx context.Context, secrets typedv1.SecretInterface) shellVariables {
	inJob := func(t launch.Template, key string) bool {
		for _, source := range t.EnvFrom {
			if source.SecretRef == nil {
				continue
			}
			secret, err := secrets.Get(ctx, source.SecretRef.Name, metav1.GetOptions{})
			if err != nil {
				return true // the Secret may have the variable, and the shell must not override it
			}
			if _, has := secret.Data[key]; has {
				return true
			}
		}
		return bytes.Contains(t.Patch, []byte(key)) || bytes.Contains(t.Patch, []byte("envFrom"))
	}
	return shellVariables{values: passenv.Select(os.Environ(), []string{passenv.VariablePrefix + "*"}, ""), inJob: inJob}
}

// withShell returns the inputs with the shell's TF_VAR_ values for the variables that nothing else sets, which is the
// precedence that Terraform gives them. The notes say for each TF_VAR_ variable whether it was taken, and never show
// its value.
//
// The parameter repeated is the record of the last apply if the run repeats that apply's variables, and otherwise nil.
// With a record, only the ephemeral variables are taken from the shell.
func (in inputs) withShell(repeated *launch.Record) (_ inputs, notes []string, err error) {
	if len(in.shell.values) == 0 {
		return in, nil, nil
	}
	overridden, err := in.setByFiles()
	if err != nil {
		return in, nil, err
	}
	in.variables = maps.Clone(in.variables)
	in.VarFiles = slices.Clone(in.VarFiles)
	byNote := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(in.shell.values)) {
		note := in.whyLeft(key, overridden, repeated)
		if note == "" {
			name := strings.TrimPrefix(key, passenv.VariablePrefix)
			fileName, content, err := in.shellFile(name, in.shell.values[key])
			if err != nil {
				return in, nil, unread(key, err)
			}
			in.variables[fileName] = content
			in.VarFiles = append(in.VarFiles, fileName)
			in.shell.taken = append(in.shell.taken, name)
			note = "taken from your shell"
		}
		byNote[note] = append(byNote[note], key)
	}
	for _, note := range slices.Sorted(maps.Keys(byNote)) {
		notes = append(notes, note+": "+strings.Join(byNote[note], ", "))
	}
	return in, notes, nil
}

// shellFile returns the variable file that passes a TF_VAR_ value to the Job. How the value is parsed depends on the
// variable's type. Without -f only the runner knows that type, so the file then holds the plain NAME=VALUE.
func (in inputs) shellFile(name, value string) (fileName string, content []byte, err error) {
	assignment := name + "=" + value
	if in.folder == nil {
		return runflag.VarFileName(name, runflag.AssignmentExt), []byte(assignment), nil
	}
	file, err := in.folder.module.Assign(assignment)
	return runflag.VarFileName(name, file.Ext()), file.Content, err
}

// whyLeft returns a note that says why the run does not take the shell's TF_VAR_ variable key. It returns "" if the run
// takes it.
func (in inputs) whyLeft(key string, overridden []string, repeated *launch.Record) string {
	const left = "not taken from your shell, because "
	name := strings.TrimPrefix(key, passenv.VariablePrefix)
	passed := slices.ContainsFunc(in.PassEnv, func(pattern string) bool { return passenv.Match(pattern, key) })
	ephemeral := repeated != nil && slices.Contains(repeated.Ephemeral, name)
	switch {
	case repeated != nil && !ephemeral:
		return left + "only --var and --var-file replace the variables of the last apply"
	case slices.Contains(overridden, name):
		return left + "--var or a variable file has precedence"
	case passed && in.shell.inJob(in.Template, key):
		return "warning: " + left + "--pass-env takes the value from the Job's environment"
	case in.folder == nil && ephemeral && !in.calls():
		return ""
	case in.folder == nil:
		return "warning: " + left + "the root's variables are known only with -f (use --var)"
	}
	_, declared := in.folder.module.Variables[name]
	switch {
	case declared:
		return ""
	case len(in.folder.module.Broken) > 0:
		return "warning: " + left + "the variables in " + in.folder.module.Broken[0] + " cannot be read (use --var-file)"
	}
	return left + "the root declares no such variable"
}

// setByFiles returns the variables that the flags or the folder's own variable files set.
func (in inputs) setByFiles() ([]string, error) {
	names := in.fileVariables()
	if in.folder == nil {
		return names, nil
	}
	dir := in.folder.options.dir
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, unread("-f "+dir, err)
	}
	var own root.Inputs
	for _, entry := range entries {
		if !root.IsAutoLoaded(entry.Name()) || entry.IsDir() {
			continue
		}
		content, err := textfile.ReadFile(filepath.Join(dir, entry.Name()), usage.MaxVarFile)
		if err == nil {
			err = own.Add(root.VarFile{Name: entry.Name(), Content: content})
		}
		if err != nil {
			return nil, unread("-f "+dir, err)
		}
	}
	return append(names, own.Names()...), nil
}
