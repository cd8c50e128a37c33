package request

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// digestSeparator stands between the parts of a [launch.Record.Digest]: that of the settings, and that of the files.
const digestSeparator = " "

// digest returns the [launch.Record.Digest] of a run whose folder is packed. It is empty unless the run is a recorded
// apply of a whole uploaded root module.
func (in inputs) digest(d launch.Desired) string {
	if d.Op != naming.Apply || d.Scope.Targeted() || in.folder == nil || !in.KeepApplied {
		return ""
	}
	return in.digestOfSettings() + digestSeparator + in.folder.packed.Digest
}

// digestOfSettings covers the variables that a record keeps, the image, and what chooses the credentials, the pod, the
// backend and the policy. The inputs must have a folder, and must already have the defaults from the last apply.
func (in inputs) digestOfSettings() string {
	variables := maps.Clone(in.variables)
	maps.DeleteFunc(variables, func(file string, _ []byte) bool {
		name, _ := runflag.VariableOf(file)
		return in.folder.isEphemeral(name)
	})
	t := in.Defaulted()
	hasCLIConfig := t.CLIConfig != "" // its content is a secret, which a pipeline may renew for each run
	text, _ := json.Marshal([]any{    // cannot fail for these types
		variables, in.folder.options.folderName,
		t.Image, cmp.Or(t.RunnerImage, t.Image), t.Runtime, t.PullPolicy, t.PullSecrets,
		t.ServiceAccount, t.EnvFrom, slices.Compact(slices.Sorted(slices.Values(t.PassEnv))), hasCLIConfig,
		t.Resources, t.Spot, t.ProviderCache, t.Patch,
		t.BackendConfig, t.Workspace, t.Policy,
	})
	for _, r := range in.readings {
		if in.folder.isEphemeral(r.Variable) { // later runs read it from the recorded output, which only an apply can change
			text = fmt.Appendf(text, "%q", r)
		}
	}
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// isEphemeral reports whether a variable is ephemeral, whichever runtime reads the folder.
func (u *upload) isEphemeral(name string) bool {
	return u.options.declares(u.module, name, func(v root.Variable) bool { return v.Ephemeral })
}
