package request

import (
	"cmp"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/files/terragrunt"
	"github.com/captf/captf-runner/runner/naming"
)

// checkTerragrunt refuses to plan or apply a folder that depends on a Terragrunt file for its variables, settings or
// state. The runner has the same check, but that is not enough: the runner may be too old for it, the Job may lack the
// Terragrunt file or the files that it includes, and the runner only warns about the settings of an uploaded folder.
func (u *upload) checkTerragrunt(in inputs, mayHaveResources bool) error {
	o := u.options
	applies := o.op == naming.Apply || o.op == naming.Plan && !o.planDestroy
	given, err := in.setByFiles()
	if err != nil || !applies {
		return nil // the runner reports an invalid variable file, and warns in the other operations
	}
	declared := slices.Collect(maps.Keys(u.module.Variables))
	unset := slices.DeleteFunc(in.lacking(declared), func(name string) bool { return slices.Contains(given, name) })
	warning, err := terragrunt.Check(o.dir, unset)
	err = cmp.Or(err, terragrunt.CheckSettings(o.dir, unset))
	if err == nil && u.module.Backend == nil && !mayHaveResources {
		err = terragrunt.CheckRemoteState(o.dir)
	}
	if err != nil {
		return unread("-f "+o.dir, err)
	}
	if warning != "" {
		u.say("warning: -f: %s", warning)
	}
	return nil
}
