package input

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// CheckPassed returns an error if --pass-env names a variable of the root that gets no value. The runtime
// would take its default, such as an empty password. Call it after [Root.Runtime], and before init.
func (r *Root) CheckPassed() error {
	passed := passenv.Select(r.Environ, r.PassEnv, r.backend)
	for _, name := range passenv.Variables(r.PassEnv) {
		key := passenv.VariablePrefix + name
		_, isSet := passed[key]
		if isSet || strings.HasSuffix(name, "*") || slices.Contains(r.values.Names(), name) {
			continue
		}
		if r.MayLackValue(name) {
			return failure.Usagef("--pass-env %s: the runner's environment has no such variable, and nothing else sets %s: "+
				"set it, for a Job in its Secret, or give the value with --var", key, name)
		}
		r.console.Warn("--pass-env " + key + ": it is not set, and the root declares no variable " + name)
	}
	return nil
}

// MayLackValue reports whether the root may declare a variable, and nothing gives it a value. Call it after [Root.Runtime].
func (r *Root) MayLackValue(name string) bool {
	_, declared := r.Module.Variables[name]
	return (declared || len(r.Module.Broken) > 0) && !slices.Contains(r.values.Names(), name)
}
