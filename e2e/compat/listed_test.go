//go:build integration

package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestListed goes on with a stack that 22a30674 has applied from a stack file.
func TestListed(t *testing.T) {
	p := person{unpack(t, "listed.tar.gz"), kubetest.Shared(t)}
	p.env = append(p.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Quick(t, tools.Bin(t, "tofu")))
	p.namespace(p.server, "launched")
	p.create(p.server, "launched")
	p.wantAnswers()
	if r := p.finish(0, p.detach("apply prod")); r.Changes.Add+r.Changes.Destroy > 0 {
		t.Errorf("the unchanged folder has changes: %+v", r.Changes)
	}
}
