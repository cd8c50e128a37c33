package recovery

import (
	"fmt"
	"strings"
	"testing"
)

func TestImportThatTheRuntimeIgnoresIsOfferedAgain(t *testing.T) {
	instances := func(t *testing.T, n int, obeysOnlyFirst bool) *stack {
		s := newStack(t)
		s.obeysOnlyFirst = obeysOnlyFirst
		for i := range n {
			s.created(fmt.Sprintf("aws_vm.a[%d]", i), fmt.Sprint(i))
		}
		return s
	}
	for obeysOnlyFirst, plans := range map[bool]int{true: 3, false: 1} {
		s := instances(t, 3, obeysOnlyFirst)
		s.created("aws_disk.b", "b").needs = "aws_vm.a[2]"
		s.kill()
		if s.want(goesOn, "a[0]=0, a[1]=1, a[2]=2, b=b", ""); s.plans != plans {
			t.Errorf("%d plans, want %d", s.plans, plans)
		}
	}
	t.Run("after one that is gone", func(t *testing.T) {
		s := instances(t, 2, true)
		s.blocks[0].cloud = nil
		s.kill()
		s.want(asks, "a[1]=1", "")
	})
	t.Run("the rounds run out", func(t *testing.T) {
		s := instances(t, maxRounds+1, true)
		s.kill()
		if res, log := s.play(s.op); res.ExitCode() == goesOn || !strings.Contains(log, "which 1.16.1 mends") {
			t.Errorf("exit %d\n%s", res.ExitCode(), log)
		}
		if res, log := s.play(s.op); res.ExitCode() != goesOn || strings.Count(s.objects(), "=") != maxRounds+1 {
			t.Errorf("the next run leaves %s\n%s", s.objects(), log)
		}
	})
}
