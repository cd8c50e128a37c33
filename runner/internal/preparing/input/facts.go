package input

import (
	"slices"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/passenv"
)

// facts returns what the modules do with this run's variables. It evaluates them at its first call, which takes time
// and memory, so ask [Root.Mentions] first where that can rule a question out. Call it after [Root.InspectModules].
func (r *Root) facts() *usage.Usage {
	if r.usage != nil {
		return r.usage
	}
	from := usage.Source{Dir: r.dir.Root, Variables: r.arguments, Installed: r.tree}
	for name, variable := range r.Module.Variables {
		key := passenv.VariablePrefix + name
		value := Getenv(r.runtime.Env.Vars, key)
		if !slices.Contains(r.runtime.Env.Vars, key+"="+value) {
			continue
		}
		if file, err := variable.Assign(name, value); err == nil {
			from.Environment = append(from.Environment, file)
		} else {
			from.Unknown = append(from.Unknown, name)
		}
	}
	if r.usage, _ = usage.Of(from); r.usage == nil { // the runtime reports what cannot be read
		r.usage = &usage.Usage{}
	}
	return r.usage
}
