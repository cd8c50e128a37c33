package input

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// This file masks further values for the controller CAPTF. It copies a run's error into the status of a Kubernetes
// object, and its users expect the same values to be masked as by its own runner.

// minLongValue is the length in bytes from which a variable of the environment may be a credential, whatever its name.
const minLongValue = 16

var (
	// ofThePod matches the variables that Kubernetes or the runner sets.
	ofThePod = lazyregexp.New(`^(KUBERNETES_\w*|HOSTNAME|PATH|PWD|HOME|TMPDIR|TF_DATA_DIR|TF_CLI_CONFIG_FILE|KUBE_NAMESPACE)$`)
	// inImportIDs matches the variables whose values appear in import IDs, such as a project or a region. They stay
	// visible, because a person needs them to answer a recovery's question.
	inImportIDs = lazyregexp.New(`(^|_)(PROJECT|SUBSCRIPTION|REGION|ZONE)(_ID|_NAME)?$`)
)

// longValues returns the values in an environment that are secret for their length alone.
func longValues(environ []string) (values []string) {
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		if len(value) >= minLongValue && !ofThePod().MatchString(name) && !inImportIDs().MatchString(name) {
			values = append(values, value)
		}
	}
	return values
}

// bootstrapData returns the scripts with which CAPTF lets a machine join its cluster.
func (r *Root) bootstrapData() []string {
	if !r.MasksAsCAPTF {
		return nil
	}
	return r.leaves("bootstrap_data")
}

// hide registers values of variables for masking. Bootstrap data among them is masked as a script instead. It is
// recognised by its value, because a called module may have it under any variable name.
func (r *Root) hide(values []string) {
	scripts := r.bootstrapData()
	r.console.Secrets.AddScripts(scripts...)
	r.console.Secrets.Add(slices.DeleteFunc(slices.Clone(values), func(v string) bool { return slices.Contains(scripts, v) })...)
}
