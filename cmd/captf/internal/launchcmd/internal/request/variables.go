package request

import (
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/provenance"
)

// variable is a --var, a --var-file or a --var-from. The last one wins, so these flags add to one list.
type variable struct {
	arg    string
	isFile bool
	from   *stackfile.Reading // nil unless it is a --var-from
}

// readVariables converts those flags to one file for each variable, and adds those files and their sources to the inputs.
// The files go into a Secret, so that no value appears in the Job's spec. module is the root module of -f, or nil.
func (o *Options) readVariables(in *inputs, module *root.Module, e Env) error {
	last := map[string]root.VarFile{}
	readings := map[string]*stackfile.Reading{} // an overridden output is not read, so --var can replace a missing one
	for _, v := range o.variables {
		if v.from != nil {
			if err := e.checkReading(o, module, *v.from); err != nil {
				return err
			}
			readings[v.from.Variable] = v.from
			delete(last, v.from.Variable)
			continue
		}
		if v.isFile {
			files, err := splitFile(v.arg)
			if err != nil {
				return unread("--var-file", err)
			}
			if module != nil && len(module.Broken) == 0 { // Terraform's own warning names only a file of the runner
				for _, name := range slices.Sorted(maps.Keys(files)) {
					if _, declared := module.Variables[name]; !declared {
						e.Say("warning: --var-file %s sets %s, which the root does not declare", v.arg, name)
					}
				}
			}
			maps.Copy(last, files)
			in.variableSources = append(in.variableSources, provenance.File{Name: lastingName(v.arg, o.dir), Sets: slices.Sorted(maps.Keys(files))})
			continue
		}
		name, file, err := o.assign(v.arg, module)
		if err != nil {
			return unread("--var", err)
		}
		last[name] = file
	}
	for _, name := range slices.Sorted(maps.Keys(readings)) {
		if _, isOverridden := last[name]; isOverridden {
			continue
		}
		file, err := e.readOutput(*readings[name], func() bool { return o.declaresSecret(module, name) })
		if err != nil {
			return err
		}
		last[name] = file
		if e.Listed != nil {
			in.readings = append(in.readings, e.recordOf(*readings[name]))
		}
	}
	in.variables = map[string][]byte{}
	for name, file := range last {
		ext := runflag.AssignmentExt
		if file.Name != ext {
			ext = file.Ext()
		}
		in.variables[runflag.VarFileName(name, ext)] = file.Content
	}
	return nil
}

// declares reports whether the folder of -f declares a variable for which the function is returns true. The image
// decides whether OpenTofu or Terraform runs, and they may read different files, so Terraform's declaration must not
// disagree. module is what OpenTofu sees, or nil.
func (o *Options) declares(module *root.Module, name string, is func(root.Variable) bool) bool {
	if module == nil || !is(module.Variables[name]) {
		return false
	}
	terraform, err := root.ScanTerraform(o.dir)
	if err != nil {
		return false
	}
	other, isDeclared := terraform.Variables[name]
	return !isDeclared || is(other)
}

func splitFile(path string) (map[string]root.VarFile, error) {
	content, err := readFile(path)
	if err == nil {
		content, err = textfile.Decode(path, content)
	}
	if err != nil {
		return nil, err
	}
	return root.VarFile{Name: path, Content: content}.Split()
}

// assign returns the variable's name and the variable file for one --var. How the value is parsed depends on the
// variable's type, which is known here only with -f. With --root, the file holds the plain NAME=VALUE, and the runner
// parses it. With a generated root module the runner does not know the type either, so a value that starts with [ or {
// is taken as a list or a map.
func (o *Options) assign(assignment string, module *root.Module) (name string, file root.VarFile, err error) {
	name, value, _ := strings.Cut(assignment, "=")
	if module == nil {
		var guess root.Variable
		if o.root == "" && (strings.HasPrefix(value, "[") || strings.HasPrefix(value, "{")) {
			guess.Type = "any"
		}
		module = &root.Module{Variables: map[string]root.Variable{name: guess}}
	}
	file, err = module.Assign(assignment)
	if o.root != "" {
		file = root.VarFile{Name: runflag.AssignmentExt, Content: []byte(assignment)}
	}
	return name, file, err
}

// checkPassedByName refuses a --pass-env wildcard that may match TF_VAR_ variables. It is called for a generated root
// module, which has to declare each variable by name. Terraform would ignore the values of the others.
func checkPassedByName(patterns []string) error {
	for _, pattern := range patterns {
		start, wild := strings.CutSuffix(pattern, "*")
		if wild && (strings.HasPrefix(start, passenv.VariablePrefix) || strings.HasPrefix(passenv.VariablePrefix, start)) {
			return cmdline.Usagef("--pass-env %s needs a root of your own (-f): otherwise name each variable, as in --pass-env TF_VAR_region", pattern)
		}
	}
	return nil
}
