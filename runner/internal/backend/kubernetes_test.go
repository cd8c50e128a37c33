//go:build integration

package backend_test

import (
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/lock"
)

func TestKubernetes(t *testing.T) {
	server := kubetest.Start(t)
	namespace := server.Namespace(t)
	b, err := kubernetes.Open(&backend.Settings{Values: map[string]string{
		"secret_suffix": "x", "namespace": namespace, "config_path": server.Kubeconfig(t, namespace, server.RunnerRules()),
	}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	testContract(t, subject{Backend: b, sees: true, take: func(id string) bool {
		return b.Acquire(t.Context(), lock.Info{ID: id, Who: "runner@pod", Created: time.Now()}, "") == nil
	}})
}
