package harness

import (
	"testing"
)

// Relayed holds the environment settings that make an apply run as in a launcher's pod. There, Terraform reaches a
// state in Secrets through the relay, a server inside the runner.
var Relayed = []string{"KUBERNETES_SERVICE_HOST=127.0.0.1", "CAPTF_CHECKPOINT=true"}

// EachPath runs a test twice: with Terraform's own kubernetes backend, and through the runner's relay. The test must
// add env to its fixture's environment. With -short, it skips the relay, which the tests in e2e/relay cover.
func EachPath(t *testing.T, test func(t *testing.T, env []string)) {
	t.Run("own", func(t *testing.T) { test(t, nil) })
	if !testing.Short() {
		t.Run("relay", func(t *testing.T) { test(t, Relayed) })
	}
}

// OnEachPath runs a test on the API server, both with Terraform's own kubernetes backend and through the runner's
// relay. It combines [EitherOnKubernetes] and [EachPath].
func OnEachPath(t *testing.T, test func(t *testing.T, f *Fixture, k *Kubernetes)) {
	EachPath(t, func(t *testing.T, env []string) {
		EitherOnKubernetes(t, func(t *testing.T, f *Fixture, k *Kubernetes) {
			f.Env = append(f.Env, env...)
			test(t, f, k)
		})
	})
}
