// Package passenv has the rules of --pass-env. The runner starts Terraform with a clean environment, and this flag
// names the container's variables to pass on nevertheless. A pattern is a name, or a prefix and a *. A variable that is
// set but not passed on is called dropped.
package passenv

import (
	"fmt"
	"slices"
	"strings"
)

// barred has the patterns of the variables that are never passed, and why.
var barred = []struct{ pattern, why string }{
	{"TF_WORKSPACE", "it would switch to another state"},
	{"TF_CLI_ARGS*", "it would rewrite the steps: use --var, --target and the like"},
	{"TF_HTTP_*", "it would redirect the backend: use --backend-config"},
	{"TF_CLOUD_*", "it would redirect the backend"},
	{"TF_DATA_DIR", "that directory says where the state is, so the runner chooses it"},
	{"TF_CLI_CONFIG_FILE", "use --cli-config"},
	{"TF_LOG*", "it would print credentials: captf-runner run --debug-log writes that log to a file"},
	{"CAPTF_*", "it is for the runner itself"},
}

// InWorkspace follows advice that names --pass-env, because a controller's Workspace has a field in place of the flag.
const InWorkspace = " (spec.passEnv in a Workspace)"

// Check returns an error if a pattern of --pass-env is malformed, or matches only variables that are never passed.
func Check(patterns []string) error {
	for _, pattern := range patterns {
		if name, _, hasValue := strings.Cut(pattern, "="); hasValue {
			return fmt.Errorf("%s has a value: give only the name, and set the value in the environment", name)
		}
		if pattern == "" || strings.ContainsAny(strings.TrimSuffix(pattern, "*"), "*, ") {
			return fmt.Errorf("%q is neither one name nor a prefix that ends in *", pattern)
		}
		if why := whyBarred(pattern); why != "" {
			return fmt.Errorf("%s can never be passed: %s", pattern, why)
		}
	}
	return nil
}

// kube matches the variables that providers for Kubernetes share with the backend kubernetes.
const kube = "KUBE_*"

// InCluster is given in place of a backend's type for the kubernetes backend with in_cluster_config, which reads no
// kubeconfig.
const InCluster = "kubernetes in a pod"

// Redirects reports whether the environment variable name could point a backend of this type at another cluster.
// backend is empty if the type is not known, which is treated like kubernetes.
func Redirects(name, backend string) bool {
	choosesKubeconfig := Match("KUBE_CONFIG_PATH*", name) || Match("KUBE_CTX*", name)
	return Match(kube, name) && (backend == "kubernetes" || backend == "" || (backend == InCluster && !choosesKubeconfig))
}

// CheckBackend returns an error if a pattern names variables that could point a backend of this type at another
// cluster. See [Redirects].
func CheckBackend(patterns []string, backend string) error {
	for _, pattern := range patterns {
		if Redirects(pattern, backend) {
			return fmt.Errorf("%s cannot be passed, because it would redirect the backend kubernetes: use --backend-config, and configure a provider in its block", pattern)
		}
	}
	return nil
}

// Select returns the variables of environ, which is in the form of os.Environ, that are passed with
// this type of backend.
func Select(environ, patterns []string, backend string) map[string]string {
	passed := map[string]string{}
	for _, pair := range environ {
		name, value, ok := strings.Cut(pair, "=")
		if ok && whyBarred(name) == "" && !Redirects(name, backend) && slices.ContainsFunc(patterns, func(p string) bool { return Match(p, name) }) {
			passed[name] = value
		}
	}
	return passed
}

func whyBarred(name string) string {
	for _, b := range barred {
		if Match(b.pattern, name) {
			return b.why
		}
	}
	return ""
}

// Match reports whether name equals pattern or, if the pattern ends in *, starts with the rest of it.
func Match(pattern, name string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(name, prefix)
	}
	return name == pattern
}

// VariablePrefix starts the name of an environment variable that sets a variable of the root.
const VariablePrefix = "TF_VAR_"

// Variables returns the names of the Terraform variables that the TF_VAR_ patterns among patterns pass. A name may end
// in *.
func Variables(patterns []string) (names []string) {
	for _, pattern := range patterns {
		if name, isVariable := strings.CutPrefix(pattern, VariablePrefix); isVariable {
			names = append(names, name)
		}
	}
	return names
}
