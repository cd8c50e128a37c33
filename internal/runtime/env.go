package runtime

import (
	"maps"
	"slices"
	"strings"
)

// kept has the variables that a child inherits although their prefix is dropped.
var kept = map[string]bool{"TF_IN_AUTOMATION": true, "TF_INPUT": true, "KUBE_NAMESPACE": true}

// Environ is the environment of every child.
type Environ struct {
	// Vars has NAME=value pairs, sorted, with each name once.
	Vars []string
	// Dropped has the names of variables that the container has but the child does not get, sorted.
	Dropped []string
}

// NewEnviron returns the environment for the children of a process. The first argument is that process's own
// environment, in the form of os.Environ. NewEnviron removes every variable that starts with TF_ or KUBE_, except
// TF_IN_AUTOMATION, TF_INPUT and KUBE_NAMESPACE, and then adds the variables of the second argument.
//
// A removed variable is unset, not empty: an empty TF_WORKSPACE or KUBE_CONFIG_PATH has a meaning for the runtimes.
// Variables that start with CAPTF_ configure the runner itself and may contain the password of a backend. They are
// removed too, but not listed in Dropped.
func NewEnviron(inherited []string, set map[string]string) Environ {
	vars := map[string]string{}
	dropped := map[string]bool{}
	for _, pair := range inherited {
		name, value, ok := strings.Cut(pair, "=")
		switch {
		case !ok || name == "" || strings.HasPrefix(name, "CAPTF_"):
		case leaks(name):
			dropped[name] = true
		default:
			vars[name] = value
		}
	}
	maps.Copy(vars, set)
	env := Environ{Dropped: slices.Sorted(maps.Keys(dropped))}
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		env.Vars = append(env.Vars, name+"="+vars[name])
	}
	return env
}

// withDefault sets a variable unless it is set already.
func (e Environ) withDefault(name, value string) Environ {
	if !slices.ContainsFunc(e.Vars, func(pair string) bool { return strings.HasPrefix(pair, name+"=") }) {
		e.Vars = append(e.Vars[:len(e.Vars):len(e.Vars)], name+"="+value)
	}
	return e
}

func leaks(name string) bool {
	return (strings.HasPrefix(name, "TF_") || strings.HasPrefix(name, "KUBE_")) && !kept[name]
}

// forTerraformExec returns the environment for terraform-exec, which sets the variables for
// automation and logging itself and rejects them here.
func (e Environ) forTerraformExec() map[string]string {
	vars := map[string]string{}
	for _, pair := range e.Vars {
		name, value, _ := strings.Cut(pair, "=")
		if name != "TF_IN_AUTOMATION" && name != "TF_INPUT" && !strings.HasPrefix(name, "TF_LOG") {
			vars[name] = value
		}
	}
	return vars
}
