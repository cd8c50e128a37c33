package input

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/passenv"
)

// choosers has the variables by which the providers for Kubernetes choose their cluster.
var choosers = []string{"KUBE_CONFIG_PATH", "KUBE_CONFIG_PATHS", "KUBE_CTX", "KUBE_CTX_CLUSTER", "KUBE_HOST", "KUBE_LOAD_CONFIG_FILE"}

// kubeProviders lists the providers that read the variables in choosers.
var kubeProviders = []string{"argocd", "flux", "helm", "k8s", "kubectl", "kubernetes"}

// CheckCluster returns an error if the runner has dropped an environment variable, such as KUBE_CTX, by which an
// installed provider chooses its cluster. The provider would fall back on another cluster, such as that of the current
// context.
func (r *Root) CheckCluster() error {
	lost := slices.DeleteFunc(slices.Clone(r.runtime.Env.Dropped), func(name string) bool {
		return !slices.Contains(choosers, name) || Getenv(r.Environ, name) == ""
	})
	if len(lost) == 0 {
		return nil
	}
	advice := "pass it with --pass-env 'KUBE_*'" + passenv.InWorkspace + ", or unset it"
	if r.backend == passenv.InCluster {
		advice = "pass it with --pass-env " + strings.Join(lost, " --pass-env ") + passenv.InWorkspace + ", or unset it"
	}
	if slices.ContainsFunc(lost, func(name string) bool { return passenv.Redirects(name, r.backend) }) {
		advice = "choose the cluster in the provider's block and unset the variable, since it would redirect the backend too"
	}
	for _, source := range r.dir.Providers() {
		if provider := path.Base(source); slices.Contains(kubeProviders, provider) {
			return fmt.Errorf("the provider %s does not get %s, so it may work on another cluster: %s", provider, strings.Join(lost, ", "), advice)
		}
	}
	return nil
}
