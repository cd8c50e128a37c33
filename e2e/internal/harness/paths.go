package harness

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// Relayed in the environment makes an apply run as in a launcher's pod, where the runtime reaches a state in Secrets
// through the runner.
var Relayed = []string{"KUBERNETES_SERVICE_HOST=127.0.0.1", "CAPTF_CHECKPOINT=true"}

// EachPath runs a test with the runtime's own kubernetes backend, and with the relay. The test adds env to that of its
// fixture. With -short, the relay is left to the tests of e2e/relay.
func EachPath(t *testing.T, test func(t *testing.T, env []string)) {
	t.Run("own", func(t *testing.T) { test(t, nil) })
	if !testing.Short() {
		t.Run("relay", func(t *testing.T) { test(t, Relayed) })
	}
}

// OnEachPath is [EitherOnKubernetes] with [EachPath].
func OnEachPath(t *testing.T, test func(t *testing.T, f *Fixture, k *Kubernetes)) {
	EachPath(t, func(t *testing.T, env []string) {
		EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
			f, k := ClusterFixture(t, runtime)
			f.Env = append(f.Env, env...)
			test(t, f, k)
		})
	})
}
