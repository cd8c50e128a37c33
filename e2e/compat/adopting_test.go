//go:build integration

package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestAdopting loads a Workspace of 8acafceb. Today's CRD must keep its spec.adoptByName.
func TestAdopting(t *testing.T) {
	newFleet(unpack(t, "adopting.tar.gz"), kubetest.Shared(t)).loadWorkspaces()
}
