//go:build integration

package main

import (
	"bytes"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/state"
)

// A runtime that took the pointer for a missing state would write an empty one over it.
func TestRuntimesFailOnAPointer(t *testing.T) {
	t.Parallel()
	for _, runtime := range tools.Runtimes(t) {
		c := statetest.New(t, kubetest.Shared(t))
		m, pointer := initAsJob(t, c, runtime, ""), state.Pointer("s3")
		c.Change(t, 0, func(s *corev1.Secret) { s.Data[state.DataKey] = pointer })
		if _, err := m.Run(t, "apply", "-auto-approve"); err == nil || !bytes.Equal(c.Secret(t, 0).Data[state.DataKey], pointer) {
			t.Errorf("%s has built on the pointer: error %v", runtime.Name, err)
		}
		operator(t, c).run(t, "doctor", "tm/worker-0").want(t, 0, `its root's own backend "s3"`)
		operator(t, c).run(t, "output", "tm/worker-0").want(t, 1, `"s3"`, "only the runtime can read")
	}
}
