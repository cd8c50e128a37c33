package recovery

import (
	"fmt"
	"os"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

// TestReplacementThatForgets in e2e/wrap has the real runtimes.
func TestDestroyFalse(t *testing.T) {
	const at, orphan = "aws_ssm_parameter.a", "destroy = false would leave it as an orphan: finish it by hand"
	type ending struct {
		exit             int
		objects, pattern string
	}
	for name, c := range map[string]struct {
		kill          func(*stack)
		with, without ending
	}{
		"the old object is forgotten, not deposed": {
			func(s *stack) { s.replacing(s.created(at, "new")) }, ending{goesOn, "a=new", ""}, ending{goesOn, "a=new, a=old deposed", ""},
		},
		"it stays if nothing is imported": {
			func(s *stack) { s.replacing(s.created(at, "new")).cloud = nil }, ending{asks, "a=old", ""}, ending{asks, "a=old", ""},
		},
		"a half-made object": {
			func(s *stack) { s.accepted(at, "new").provisioned = true }, ending{asks, "a=new tainted", orphan}, ending{goesOn, "a=new tainted", ""},
		},
		"one that was not seen to begin": {
			func(s *stack) { s.unseen(s.accepted(at, "new")).provisioned = true }, ending{asks, "a=new tainted", orphan}, ending{goesOn, "a=new tainted", ""},
		},
		"a stop without a receipt": {
			func(s *stack) { s.stopped(at, "new").receipt = nil }, ending{asks, "a=new tainted", orphan}, ending{goesOn, "a=new tainted", ""},
		},
		"a stop with a receipt": {
			func(s *stack) { s.stopped(at, "new") }, ending{goesOn, "a=new", ""}, ending{goesOn, "a=new", ""},
		},
		"a destroy after a stop": {
			func(s *stack) { s.stopped(at, "new").receipt, s.op = nil, naming.Destroy }, ending{goesOn, "a=new tainted", ""}, ending{goesOn, "a=new tainted", ""},
		},
	} {
		for destroys, want := range map[bool]ending{false: c.with, true: c.without} {
			t.Run(fmt.Sprint(name, "/", destroys), func(t *testing.T) {
				s := newStack(t)
				s.must(os.WriteFile(s.dir.Root+"/main.tf", fmt.Appendf(nil, "resource \"aws_ssm_parameter\" \"a\" {\nlifecycle { destroy = %t }\n}", destroys), 0o600))
				c.kill(s)
				s.kill()
				s.want(want.exit, want.objects, want.pattern)
				if want.exit == asks {
					s.want(want.exit, want.objects, want.pattern)
				}
			})
		}
	}
}
