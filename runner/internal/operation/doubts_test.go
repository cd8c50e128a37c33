package operation

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/replay"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestWaitThatWasGivenUpStaysOnRecordAndBlocksNothing(t *testing.T) {
	for name, end := range map[string]func(*stack){
		"timed out, and told to continue": func(s *stack) {
			s.last.Waits.KeepAsking = false
			time.Sleep(time.Hour)
		},
		"cancelled": func(s *stack) {
			s.editRecord(func(r *approval.Ledger) { r.CancelWaits() })
			s.Steps.Stop.Request(errors.New("terminated"))
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := newStack(t, "aws", dependent)
			s.cutOff(database)
			s.set(database, "status", "modifying")
			began := time.Now()
			s.BeforeCommand = func(string) {
				if time.Since(began) > time.Minute {
					end(s)
				}
			}
			s.apply(result.ExitRetry, waiting)
			s.BeforeCommand = nil
			s.apply(0, doubting, database, "--dismiss")
			s.PlanError = "throttled"
			s.apply(0, doubting, database)
			s.wantOnRecord(database)
		})
	}
}

func TestWhatEndsADoubtThatNoStatusSettles(t *testing.T) {
	for name, end := range map[string]func(*stack){
		"a later change": func(s *stack) {
			s.Pending = []string{function}
			s.apply(0)
		},
		"an apply that removes it": func(s *stack) {
			s.State = nil
			s.apply(0)
		},
		"an edit that removes it": func(s *stack) {
			s.State = nil
			s.adjust = func(o *Operation) { o.Exec.Edits = true }
			s.run(naming.Exec, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStack(t, "aws", dependent)
			s.onUnknown = naming.OnUnknownContinue
			s.cutOff(function)
			s.wantStop(function, "publish")
			s.fail(function)
			s.apply(0, doubting, function)
			s.wantOnRecord(function)
			end(s)
			s.wantOnRecord()
		})
	}
}

func TestUnsentSecretOutlivesAnEmptyApply(t *testing.T) {
	s := newStack(t, "aws", secret)
	s.approve()
	s.fail(secret)
	s.Arrive(secret) // in the state only
	s.apply(result.ExitPerson, "may never have been sent")
	s.approve()
	s.apply(0)
	s.run(naming.Plan, 0, "never sent", secret)
}

func TestWaitOfAnEvictedRunIsNotLeftOnRecord(t *testing.T) {
	s := newStack(t, "aws", unrelated)
	s.cutOff(database)
	s.changeRoot()
	s.set(database, "status", "modifying")
	s.editRecord(func(r *approval.Ledger) { r.NoteWait(database, approval.Awaited) })
	s.apply(0, doubting)
	if record, _ := s.record(); record.CancelWaits() {
		t.Error("the doctor would say that an apply still waits")
	}
}

func TestFailureThatAnUnbegunUpdateMayCorrectIsNoDoubt(t *testing.T) {
	s := newStack(t, "aws", database)
	s.set(database, "status", "incompatible-parameters")
	s.approve()
	s.kill()
	s.applyCalmly()
}

func TestReadyStatusSettlesNoUnsentSecret(t *testing.T) {
	s := newStack(t, "aws")
	s.editRecord(func(r *approval.Ledger) { r.NoteConcern(database, approval.Unchecked) })
	s.apply(0, doubting, database)
	s.wantOnRecord(database)
}

func TestTimeoutOfOneUpdateUsesUpNoStopOfAnother(t *testing.T) {
	inBubble(t, "unapproved", func(t *testing.T) {
		s := newStack(t, "aws", dependent)
		s.onUnknown = naming.OnUnknownContinue
		s.kill(append(replay.Update(database, "apply_start"), replay.Update(machine, "apply_start")...)...)
		s.set(database, "status", "modifying")
		s.set(machine, "instance_state", "stopping")
		began := time.Now()
		s.BeforeCommand = func(string) {
			if time.Since(began) > time.Second {
				s.set(machine, "instance_state", "stopped")
				time.Sleep(time.Hour)
			}
		}
		s.apply(result.ExitRetry, waiting)
		s.BeforeCommand = nil
		s.wantStop(machine, "start")
	})
}

func TestFailedUpdateStopsAnUnrelatedChangeToo(t *testing.T) {
	s := newStack(t, "aws", unrelated)
	s.cutOff(database)
	s.changeRoot()
	s.set(database, "status", "incompatible-parameters")
	s.wantStop(database, "incompatible-parameters")
}

func TestApplyWarnsIfItCannotReadTheRecord(t *testing.T) {
	s := newStack(t, "aws", database)
	_, err := s.stores.Record.Swap(t.Context(), "", []byte("damaged"))
	must(t, err)
	s.adjust = func(o *Operation) { o.PlanKey = nil }
	s.apply(0, "could not be recorded")
}

func TestApplyNamesTheUpdateThatItHasCancelled(t *testing.T) {
	out := newSmallStack(t).evict(replay.Update(secret, "apply_start", "apply_errored")...)
	if !strings.Contains(out.log, "never sent") || !strings.Contains(out.log, secret) {
		t.Errorf("the apply does not warn:\n%s", out.log)
	}
}
