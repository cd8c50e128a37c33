package operation

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// leaveOrphan leaves a finished create in the journal, whose object no run can import.
func (s *stack) leaveOrphan() {
	s.leave(journal.Run{ID: "1", Entries: []journal.Entry{{Address: "aws_vpc.lost", Status: journal.Created}}})
}

func (s *stack) leave(run journal.Run) {
	must(s.t, os.WriteFile(filepath.Join(s.dir.Path, "journal"), journal.Encode(journal.Journal{Runs: []journal.Run{run}}), 0o600))
}

func TestObjectOutsideTheStateHoldsUpEveryChange(t *testing.T) {
	s := newSmallStack(t)
	s.leaveOrphan()
	if p := s.run(naming.Plan, 0, "cannot be approved").Plan; p.Hash != "" || p.P2 != "" {
		t.Errorf("the plan has a hash: %+v", p)
	}
	for _, op := range []naming.Op{naming.Apply, naming.Destroy, naming.Recover} {
		s.run(op, result.ExitPerson, "aws_vpc.lost")
	}
	s.wantApplied()
}

func TestObjectIsStillNamedAfterARestore(t *testing.T) {
	s := newSmallStack(t)
	s.leaveOrphan()
	s.run(naming.Restore, 0)
	s.apply(0, "aws_vpc.lost")
	s.adjust = func(o *Operation) { o.Recovery.StopOnUnknown = true }
	s.apply(result.ExitPerson, "--on-unknown is stop")
}

func TestWorkloadWhoseCreateHasFailedEndsTheResumedApply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStack(t, "kubernetes", dependent)
		s.approve()
		s.kill()
		s.Edits[deployment] = map[string]string{"wait_for_rollout": "true"}
		s.answer(rollingOut)
		doc, err := tfstate.Edit(s.State)
		must(t, err)
		doc.Taint(map[string]bool{deployment: true})
		s.State = doc.After(tfstate.File{}).Bytes
		s.leave(journal.Run{
			ID:       "1",
			Entries:  []journal.Entry{{Address: deployment, Status: journal.Started, Stopped: true, Began: time.Now().Add(-time.Hour)}},
			Receipts: []journal.Receipt{{Provider: "kubernetes", Type: "Deployment", Identifiers: map[string]string{"metadata.0.name": "shop"}}},
		})
		s.apply(result.ExitFailed, "its timeout has passed")
		s.wantApplied()
		if record, _ := s.record(); record.Last.Progress.Resources[deployment].Create != approval.Failed {
			t.Error("the same approval would cover its replacement")
		}
	})
}
