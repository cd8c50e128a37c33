package input

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// CAPTF copies a run's error into the status of an object, and its users expect what its own runner masks.

// minLongValue is the length in bytes from which a variable of the environment may be a credential, whatever its name.
const minLongValue = 16

var (
	// ofThePod matches the variables that Kubernetes or the runner sets.
	ofThePod = lazyregexp.New(`^(KUBERNETES_\w*|HOSTNAME|PATH|PWD|HOME|TMPDIR|TF_DATA_DIR|TF_CLI_CONFIG_FILE|KUBE_NAMESPACE)$`)
	// inImportIDs matches the variables whose values a person needs, to answer a question.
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

// hide masks the values of variables. Bootstrap data may come under any name, as a called module's variable.
func (r *Root) hide(values []string) {
	scripts := r.bootstrapData()
	r.console.Secrets.AddScripts(scripts...)
	r.console.Secrets.Add(slices.DeleteFunc(slices.Clone(values), func(v string) bool { return slices.Contains(scripts, v) })...)
}
