package runflag

import "github.com/captf/captf-runner/internal/options/gitsource"

// EnvPrivate names the file in which captf debug gives captf-runner debug a [Private], as JSON.
const EnvPrivate = "CAPTF_DEBUG_PRIVATE"

// WaitingLink is the name of the link to the runner that captf-runner wait puts beside that file.
const WaitingLink = "runner"

// Private has the inputs of a Job that docker or kubectl exec cannot pass on, or not in secret.
type Private struct {
	Env   map[string]string `json:"env,omitempty"`   // they replace the variables of the same name
	Unset []string          `json:"unset,omitempty"` // the variables that a pod has, and debugging goes without
	Flags []string          `json:"flags,omitempty"` // they precede those of the command line
}

// IsLeftOut reports whether debugging goes without a variable of a Job, because it sets a [Duty] or an unknown flag.
func IsLeftOut(variable string) bool {
	name, isOurs := NameOfEnv(variable)
	return isOurs && !gitsource.IsLogin(variable) && All[name].Role == Duty
}
