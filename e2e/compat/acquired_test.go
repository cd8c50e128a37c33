//go:build integration

package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/naming"
)

// TestAcquired reads when dbc62f98 has last written the Lease of a plain Job's pods.
func TestAcquired(t *testing.T) {
	s := unpack(t, "acquired.tar.gz")
	client, _ := s.load("fleet")
	s.wantAnswers()

	suffix := naming.Suffix(naming.Object{Kind: naming.Cluster, Namespace: "fleet", Name: "plain"})
	record, err := podlease.Read(t.Context(), client.CoordinationV1().Leases("fleet"), suffix)
	check(t, err)
	if record.Written.IsZero() {
		t.Errorf("a newer pod with the name of a recorded one could not be told from it: %+v", record)
	}
}
