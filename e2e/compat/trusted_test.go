//go:build integration

package compat

import (
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// The fixtures of these tests are from 0638ff91.

// TestTrusted finishes an apply that was killed in a provisioner. The journal says that nobody has applied since, and
// only therefore may the provisioner run again without a question.
func TestTrusted(t *testing.T) {
	s, server := unpack(t, "trusted.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "terraform"))
	s.namespace(server, "killed")
	s.create(server, "killed")
	s.wantAnswers()
	s.run(0, s.killedRun("apply")+s.inSecrets(server)+" --on-unknown stop")
	if _, err := os.Stat(s.path("provisioned")); err != nil {
		t.Errorf("the provisioner has not run again: %v", err)
	}
}

// TestRefused reads the Job and the history of an apply that its policy has refused.
func TestRefused(t *testing.T) {
	s, server := unpack(t, "refused.tar.gz"), kubetest.Shared(t)
	s.namespace(server, "launched")
	s.create(server, "launched")
	s.wantAnswers()
	if screen := s.run(1, "captf doctor prod -n launched"); !strings.Contains(screen, ruleMessage) {
		t.Errorf("the doctor says:\n%s", screen)
	}
}

// TestPolicyOfAWorkspace loads a Workspace. Today's CRD must keep its spec.policy and spec.passEnv.
func TestPolicyOfAWorkspace(t *testing.T) {
	newFleet(unpack(t, "policy.tar.gz"), kubetest.Shared(t)).loadWorkspaces()
}
