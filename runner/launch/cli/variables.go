package cli

import (
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/internal/textfile"
	"github.com/captf/captf-runner/runner/root"
)

// variable is a --var or a --var-file. The last one wins, so both flags add to one list.
type variable struct {
	arg    string
	isFile bool
}

// variableFiles returns a file for each --var and --var-file, so that no value stands in the Job,
// and the names of the variables that they set.
func (o *options) variableFiles() (files []root.VarFile, names []string, err error) {
	var inputs root.Inputs
	for i, v := range o.variables {
		if !v.isFile && o.root != "" {
			files = append(files, root.VarFile{Name: fmt.Sprintf("var-%d%s", i, runflag.AssignmentExt), Content: []byte(v.arg)})
			continue
		}
		flag, file := "--var-file", root.VarFile{Name: v.arg}
		if v.isFile {
			if file.Content, err = readFile(v.arg); err == nil {
				file.Content, err = textfile.Decode(v.arg, file.Content)
			}
		} else {
			flag = "--var"
			file, err = o.assign(v.arg)
		}
		if err == nil {
			err = inputs.Add(file)
		}
		if err != nil {
			return nil, nil, unread(flag, err)
		}
		file.Name = fmt.Sprintf("var-%d%s", i, file.Ext())
		files = append(files, file)
	}
	return files, inputs.Names(), nil
}

// assign returns the file for a --var. Without -f only the image knows the variable's type, so what
// looks like a list or a map counts as one.
func (o *options) assign(assignment string) (root.VarFile, error) {
	if o.dir != "" {
		module, err := root.Scan(o.dir)
		if err != nil {
			return root.VarFile{}, err
		}
		return module.Assign(assignment)
	}
	var guess root.Variable
	name, value, _ := strings.Cut(assignment, "=")
	if strings.HasPrefix(value, "[") || strings.HasPrefix(value, "{") {
		guess.Type = "any"
	}
	return (&root.Module{Variables: map[string]root.Variable{name: guess}}).Assign(assignment)
}

// passedVariables returns the variables that --pass-env sets. A root that only calls the module has
// to declare them, or their values would be ignored.
func (o *options) passedVariables() (names []string, err error) {
	const prefix = "TF_VAR_"
	for _, pattern := range o.passEnv {
		name, isVariable := strings.CutPrefix(pattern, prefix)
		if start, wild := strings.CutSuffix(pattern, "*"); wild && (isVariable || strings.HasPrefix(prefix, start)) {
			return nil, cmdline.Usagef("--pass-env %s needs a root of your own (-f): otherwise name each variable, as in --pass-env TF_VAR_region", pattern)
		}
		if isVariable {
			names = append(names, name)
		}
	}
	return names, nil
}
