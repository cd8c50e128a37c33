package request

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// addVarFrom adds one --var-from to the variables.
func (o *Options) addVarFrom(arg string) error {
	reading, err := stackfile.ParseReading(arg)
	if err == nil {
		o.variables = append(o.variables, variable{arg: arg, from: &reading})
	}
	return err
}

// checkReading refuses a --var-from that can have no effect, or that names a wrong stack. module is as for
// [Options.readVariables].
func (e Env) checkReading(o *Options, module *root.Module, r stackfile.Reading) error {
	_, _, err := o.assign(r.Variable+"=null", module) // only to learn whether the root module declares the variable
	if err == nil && e.Listed != nil {
		err = e.Listed.CheckReading(r.Stack)
	}
	if err != nil {
		return cmdline.Usagef("--var-from %s: %w", r, err)
	}
	return nil
}

// readOutput returns a variable file with the value of another stack's output. It is JSON, in which the value keeps its
// type, and no text is taken for an expression. isSecret reports whether the variable hides its value.
func (e Env) readOutput(r stackfile.Reading, isSecret func() bool) (root.VarFile, error) {
	output, err := e.Output(r)
	if err != nil {
		return root.VarFile{}, fmt.Errorf("--var-from %s: %w", r, err)
	}
	if output.Sensitive && !isSecret() {
		return root.VarFile{}, cmdline.Usagef("--var-from %s: the output is sensitive, and a diff would show it: declare the variable %s as sensitive or ephemeral, in the folder of -f", r, r.Variable)
	}
	content, err := json.Marshal(map[string]json.RawMessage{r.Variable: output.Value})
	return root.VarFile{Name: r.Variable + ".tfvars.json", Content: content}, err
}

// declaresSecret reports whether the folder of -f declares a variable sensitive or ephemeral.
func (o *Options) declaresSecret(module *root.Module, name string) bool {
	return o.declares(module, name, func(v root.Variable) bool { return v.Ephemeral || v.Sensitive && !v.NotSensitive })
}

// recordOf returns what an apply of a listed stack records of a --var-from.
func (e Env) recordOf(r stackfile.Reading) provenance.Reading {
	target := e.Listed.File().KubeTargetOf(r.Stack)
	return provenance.Reading{Variable: r.Variable, Stack: r.Stack, Output: r.Output, Context: target.Context, Namespace: target.Namespace}
}

// withEphemeralOutputs returns the inputs of a run that repeats the last apply, with the ephemeral variables that this
// apply has taken from other stacks. The record has the values of all other variables.
//
// Such a value is often a credential, and a pipeline starts a recovery before any review. So the record decides which
// output is read. The stack file might be that of an unreviewed pull request.
func (e Env) withEphemeralOutputs(in inputs, last *launch.Record, d launch.Desired) (inputs, error) {
	if e.Listed == nil || last == nil || !repeats(d) || d.Op == naming.Restore {
		return in, nil
	}
	in.variables, in.VarFiles = maps.Clone(in.variables), slices.Clone(in.VarFiles)
	for _, r := range provenance.Decode(last.Provenance).Readings {
		if !slices.Contains(in.lacking(last.Ephemeral), r.Variable) {
			continue
		}
		target := &stackfile.KubeTarget{Context: r.Context, Namespace: r.Namespace}
		file, err := e.readOutput(stackfile.Reading{Variable: r.Variable, Stack: r.Stack, Output: r.Output, Recorded: target}, func() bool { return true })
		if err != nil {
			return in, fmt.Errorf("%w; the variable is ephemeral, so no record has its value, but --var can give it", err)
		}
		name := runflag.VarFileName(r.Variable, file.Ext())
		in.variables[name] = file.Content
		in.VarFiles = append(in.VarFiles, name)
	}
	return in, nil
}
