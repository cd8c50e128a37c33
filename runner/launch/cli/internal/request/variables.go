package request

import (
	"maps"
	"strings"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/root"
)

// variable is a --var or a --var-file. The last one wins, so both flags add to one list.
type variable struct {
	arg    string
	isFile bool
}

// variableFiles returns a file for each variable of --var and --var-file by its name, so that no value
// stands in the Job. module is the root that -f names, or nil.
func (o *Options) variableFiles(module *root.Module) (map[string][]byte, error) {
	last := map[string]root.VarFile{}
	for _, v := range o.variables {
		if v.isFile {
			files, err := splitFile(v.arg)
			if err != nil {
				return nil, unread("--var-file", err)
			}
			maps.Copy(last, files)
			continue
		}
		name, file, err := o.assign(v.arg, module)
		if err != nil {
			return nil, unread("--var", err)
		}
		last[name] = file
	}
	files := map[string][]byte{}
	for name, file := range last {
		ext := runflag.AssignmentExt
		if file.Name != ext {
			ext = file.Ext()
		}
		files[runflag.VarFileName(name, ext)] = file.Content
	}
	return files, nil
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

// assign returns the file for a --var. Of a root that is not in a folder, only the runner sees the
// variable's type. For a module not even that does, so what looks like a list or a map counts as one.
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

// checkPassedByName refuses a pattern that may match variables. A root that only calls the module has
// to declare each, or their values would be ignored.
func checkPassedByName(patterns []string) error {
	for _, pattern := range patterns {
		start, wild := strings.CutSuffix(pattern, "*")
		if wild && (strings.HasPrefix(start, passenv.VariablePrefix) || strings.HasPrefix(passenv.VariablePrefix, start)) {
			return cmdline.Usagef("--pass-env %s needs a root of your own (-f): otherwise name each variable, as in --pass-env TF_VAR_region", pattern)
		}
	}
	return nil
}
