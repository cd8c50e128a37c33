package recovery

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
)

func TestAnswerDuringARecoveryGoesToTheNextRun(t *testing.T) {
	for name, add := range map[string]func(s *stack, at, id string, arguments ...string) *block{
		"the run has found nothing":      (*stack).started,
		"a receipt names another object": (*stack).accepted,
		"the entry names another object": (*stack).created,
	} {
		withStack(t, name, func(s *stack) {
			b := add(s, "aws_vm.a", "1")
			b.cloud["2"] = with(b.arguments, "id", "2")
			s.kill()
			s.onPlan = func(step.Command) { s.editJournal(func(j *journal.Journal) { j.SetImportID(b.Address, "2") }) }
			if res := s.want(asks, "", ""); !strings.Contains(res.Error.Tail, "answered for aws_vm.a") {
				s.t.Errorf("got %+v", res.Error)
			}
			s.onPlan = func(step.Command) {}
			s.want(goesOn, "a=2", "")
		})
	}
}
