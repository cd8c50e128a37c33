package runflag

// EnvPrivate names the file in which captf debug gives captf-runner debug a [Private], as JSON.
const EnvPrivate = "CAPTF_DEBUG_PRIVATE"

// Private has the inputs of a Job that docker cannot pass on, or not in secret.
type Private struct {
	Env   map[string]string `json:"env,omitempty"`   // they replace the variables of the same name
	Flags []string          `json:"flags,omitempty"` // they precede those of the command line
}
