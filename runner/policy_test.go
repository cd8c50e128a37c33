package runner

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// An image may name a policy for every run, and the program need not exist where no plan is checked.
func TestOnlyPlansAndAppliesLookForThePolicy(t *testing.T) {
	for _, op := range append(naming.Ops(), naming.Recover, naming.Exec, naming.Fetch) {
		o := Options{Op: op, Policy: "/missing"}
		if err := o.checkPolicy(); (err != nil) != (op == naming.Plan || op == naming.Apply) {
			t.Errorf("%s: error %v", op, err)
		}
	}
}

func TestDebugGoesOnWithoutAMissingPolicy(t *testing.T) {
	for _, tt := range []struct {
		policy  string
		op      naming.Op
		command []string
		warns   bool
	}{
		{"/missing", "", nil, true},
		{"/bin/sh", "", nil, false},
		{"/missing", naming.Destroy, nil, false},
		{"/missing", "", []string{"sh"}, false},
	} {
		r := newPodRun(t)
		r.options.Policy, r.options.Op, r.options.Scope.Command = tt.policy, tt.op, tt.command
		code, err := r.debug() // its runtime fails in init
		if code != result.ExitFailed || strings.Contains(r.log.String(), "the plan is not checked") != tt.warns {
			t.Errorf("%+v: exit %d, %v\n%s", tt, code, err, &r.log)
		}
	}
}
