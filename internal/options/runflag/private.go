package runflag

import "github.com/captf/captf-runner/internal/options/gitsource"

// EnvPrivate is the environment variable with the path of a JSON file that holds a [Private]. captf debug writes the
// file, and captf-runner debug reads it.
const EnvPrivate = "CAPTF_DEBUG_PRIVATE"

// WaitingLink is the name of a link to the runner's binary. captf-runner wait creates the link in the directory of the
// file that [EnvPrivate] names.
const WaitingLink = "runner"

// Private holds the inputs of a Job that captf debug hands over in a file, because docker and kubectl exec cannot pass
// them on, or would expose them.
type Private struct {
	Env   map[string]string `json:"env,omitempty"`   // variables to set, replacing any of the same name
	Unset []string          `json:"unset,omitempty"` // variables of the pod to remove for debugging
	Flags []string          `json:"flags,omitempty"` // flags to put before those of the command line
}

// IsLeftOut reports whether captf debug omits one of a Job's environment variables. It omits a CAPTF_ variable that
// sets a flag with the role [Duty], or an unknown flag. It keeps the git credentials, and what a launcher says about the
// origin of the root module.
func IsLeftOut(variable string) bool {
	name, isOurs := NameOfEnv(variable)
	isAboutGit := gitsource.IsLogin(variable) || variable == gitsource.EnvUploaded || variable == gitsource.EnvPinnedFrom
	return isOurs && !isAboutGit && All[name].Role == Duty
}
