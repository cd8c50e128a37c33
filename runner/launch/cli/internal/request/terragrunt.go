package request

import (
	"cmp"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/files/terragrunt"
	"github.com/captf/captf-runner/runner/naming"
)

// checkTerragrunt makes the runner's check before there is a Job. The runner may be too old for it, the Job
// may lack the file or those that it includes, and the runner only warns of the settings of an upload.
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
