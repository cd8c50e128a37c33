package runner

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestComputedSettingsAreAskedForByName(t *testing.T) {
	const block = "\nnamespace = var.namespace\nlabels = local.labels\ntoken = var.token\n"
	asks := []string{"--backend-config namespace=", "--backend-config labels=VALUE", "computes token: put that credential into CAPTF_BACKEND_CONFIG"}
	r := newPodRun(t)
	r.write("src/main.tf", kubernetesBlock(block))
	r.options.BackendConfig = []string{"secret_suffix=s", "host=" + r.URL}
	r.ends(result.ExitUsage, append(asks, "computes namespace")...)

	r.options.BackendConfig = append(r.options.BackendConfig, "namespace=ns")
	r.ends(result.ExitUsage, asks[1:]...)
	r.options.UnlockStale = false
	r.log.Reset()
	r.ends(reachedInit)
	if log := r.log.String(); !strings.Contains(log, asks[1]) || strings.Contains(log, "computes namespace") || strings.Contains(log, "token=") {
		t.Errorf("the warning does not ask for exactly the missing settings:\n%s", log)
	}

	r.options.UnlockStale = true
	r.options.BackendConfig = append(r.options.BackendConfig, "labels={}", "token=hunter2")
	r.ends(reachedInit)

	stack := newStackDryRun(t)
	stack.write("src/main.tf", kubernetesBlock(block))
	stack.ends(result.ExitUsage, append(asks, "labels in the backend block of main.tf is computed")...)
}

func TestComputedNamespaceIsNotCalledAnother(t *testing.T) {
	r := newPlainRun(t)
	r.write("src/main.tf", kubernetesBlock("namespace = var.namespace"))
	r.options.BackendConfig = []string{"secret_suffix=s", "host=" + r.URL}
	r.ends(reachedInit)
	r.state("s", "", resourceInState)
	r.ends(result.ExitUsage, "computes namespace", "give --backend-config namespace=ns")
}
