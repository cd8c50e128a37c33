package input

import (
	"slices"

	"github.com/captf/captf-runner/internal/files/terragrunt"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// CheckTerragrunt warns of a terragrunt.hcl. If the run plans or applies the root, a variable that only that file sets
// is an error. Call it after [Root.Runtime], and before init.
func (r *Root) CheckTerragrunt(applies bool) error {
	passed := passenv.Select(r.Environ, r.PassEnv, r.backend)
	given := r.values.Names()
	var unset []string
	for name := range r.Module.Variables {
		_, isPassed := passed[passenv.VariablePrefix+name]
		if !isPassed && !slices.Contains(given, name) {
			unset = append(unset, name)
		}
	}
	warning, err := terragrunt.Check(r.dir.Root, unset)
	switch {
	case err != nil && applies:
		return failure.Usagef("%w", err)
	case err != nil:
		r.console.Warn(err.Error())
	case warning != "":
		r.console.Warn(warning)
	}
	return nil
}
