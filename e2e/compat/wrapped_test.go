//go:build integration

package compat

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// The fixtures of these tests are from fa2ff6da. Only a pod can recover under wrap, so e2e/wrap tests that, in
// TestKilledUnderTheRelease.

// TestRememberedPolicy launches a plan for a stack whose applied record has a policy.
func TestRememberedPolicy(t *testing.T) {
	s, server := unpack(t, "remembered.tar.gz"), kubetest.Shared(t)
	s.namespace(server, "launched")
	s.create(server, "launched")
	s.wantAnswers()
	if job := s.run(0, "captf launch plan prod -n launched -f root --dry-run"); !strings.Contains(job, "/bin/true") {
		t.Errorf("the Job has no policy:\n%s", job)
	}
}

// TestWrapped finds the journal and both Leases of an apply that was killed under wrap.
func TestWrapped(t *testing.T) {
	s, server := unpack(t, "wrapped.tar.gz"), kubetest.Shared(t)
	s.namespace(server, "killed")
	suffix := s.create(server, "killed").Secrets[0].Labels[naming.LabelJournal]
	s.wantAnswers()
	shown := s.run(0, "captf lock show -o json -n killed --suffix "+suffix)
	if decode[struct{ Verdict lock.Verdict }](t, []byte(shown)).Verdict != lock.Stale {
		t.Errorf("the lock is not stale:\n%s", shown)
	}
}

// TestJudged reads an interrupted update that no longer keeps a saved plan from being applied.
func TestJudged(t *testing.T) {
	s, server := unpack(t, "judged.tar.gz"), kubetest.Shared(t)
	s.namespace(server, "killed")
	record, err := approval.Decode[approval.Ledger](s.create(server, "killed").Secrets[0].Data[approval.DataKey])
	check(t, err)
	s.wantAnswers()
	if !record.Judged || record.Unjudged() || len(record.CutOff) != 1 {
		t.Errorf("the record is %+v", record)
	}
}
