package request

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/passenv"
)

// No file has the value of a typed --var or of a TF_VAR_ variable of the shell. So the next person may lack it without
// knowing, and the variable's default would take its place.

// typedVariables returns the variables that a command sets by flags which are not from the stack file.
func typedVariables(c relaunch.Command) (names []string) {
	for _, f := range c.Typed() {
		if relaunch.IsVariable(f.Name) && !f.NamesFile() {
			name, _, _ := strings.Cut(f.Value, "=")
			names = append(names, name)
		}
	}
	return names
}

// missable returns those of names whose loss would matter to the uploaded root module. Their values are in the argument
// from. A variable does not matter if it is not declared, is ephemeral, or has its default value.
func (u *upload) missable(names []string, from inputs) []string {
	if len(names) == 0 {
		return nil
	}
	var files []root.VarFile
	for _, name := range from.VarFiles {
		files = append(files, root.VarFile{Name: name, Content: from.variables[name]})
	}
	defaults := usage.EqualDefaults(u.dir, files)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		variable, declared := u.module.Variables[name]
		return !declared && len(u.module.Broken) == 0 || variable.Ephemeral || slices.Contains(defaults, name)
	})
}

// getsFromJob reports whether the Job's own environment gives a variable its value. The runner refuses an exact name that
// nothing sets, but a pattern may match nothing.
func (in inputs) getsFromJob(variable string) bool {
	key := passenv.VariablePrefix + variable
	matches := func(pattern string) bool { return passenv.Match(pattern, key) }
	return slices.Contains(in.PassEnv, key) || slices.ContainsFunc(in.PassEnv, matches) && in.shell.inJob(in.Template, key)
}
