package input

import (
	"slices"

	"github.com/captf/captf-runner/internal/files/terragrunt"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// TerragruntUse says what a run does with a root, as far as a terragrunt.hcl beside it matters.
type TerragruntUse struct {
	Applies bool // it plans or applies the root
	// Stored is true for a root module from an archive or a Secret. Problems with Terragrunt's settings then only warn.
	// The stored copy may lack the files that the settings include, and nobody can remove a file from the stored root
	// module of an earlier apply.
	Stored bool
	// MayStartEmpty is true if a launcher has stored the root, and so has checked the state.
	MayStartEmpty bool
}

// CheckTerragrunt warns of a terragrunt.hcl, or refuses a run that would lose what it sets. Call it after
// [Root.Runtime], and before init.
func (r *Root) CheckTerragrunt(use TerragruntUse) error {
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
	if err != nil {
		return r.refuseOrWarn(use.Applies, err)
	}
	if err := terragrunt.CheckSettings(r.dir.Root, unset); err != nil {
		return r.refuseOrWarn(use.Applies && !use.Stored, err)
	}
	if warning != "" {
		r.console.Warn(warning)
	}
	return nil
}

// CheckTerragruntState refuses to start from an empty state if the root module's backend is declared only in
// terragrunt.hcl, because the real state is then elsewhere. It calls hasResources only in that rare case.
func (r *Root) CheckTerragruntState(use TerragruntUse, hasResources func() (bool, error)) error {
	if !use.Applies || use.MayStartEmpty || r.Module.Backend != nil {
		return nil
	}
	refusal := terragrunt.CheckRemoteState(r.dir.Root)
	if refusal == nil {
		return nil
	}
	has, err := hasResources()
	if has || err != nil {
		return err
	}
	return failure.Usagef("%w", refusal)
}

func (r *Root) refuseOrWarn(refuses bool, err error) error {
	if refuses {
		return failure.Usagef("%w", err)
	}
	r.console.Warn(err.Error())
	return nil
}
