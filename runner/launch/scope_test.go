//go:build integration

package launch

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

var targeted = &naming.Scope{Targets: []string{"module.a"}}

// runOnce runs the one Job that is due for d.
func (f *fixture) runOnce(d Desired, serial int) {
	f.Helper()
	f.object.desired = d
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message, Serial: serial})
	f.expect(Idle, ReasonDone)
}

// The state then has some of the old inputs and some of the new ones.
func TestTargetedApplyAppliesNoInputs(t *testing.T) {
	for _, next := range []string{"h2:old", "h2:new"} {
		f := setUp(t)
		f.runOnce(Desired{Op: naming.Apply, InputsHash: "h2:old"}, 1)
		f.runOnce(Desired{Op: naming.Apply, InputsHash: "h2:new", Scope: targeted}, 2)
		f.runOnce(Desired{Op: naming.Apply, InputsHash: next}, 3)
	}
}

func TestTargetedDestroyEndsNothing(t *testing.T) {
	f := setUp(t)
	f.runOnce(Desired{Op: naming.Apply, InputsHash: "h2:1"}, 1)
	f.runOnce(Desired{Op: naming.Destroy, Scope: targeted}, 2)
	if len(f.secrets("tfstate=true")) == 0 || !Applied(f.jobs()) {
		t.Error("the state is gone, or would not be missed")
	}
	f.object.desired = Desired{Op: naming.Destroy}
	f.start()
}

func TestReplaceIsDueOnce(t *testing.T) {
	f := setUp(t)
	f.runOnce(Desired{Op: naming.Apply, InputsHash: "h2:1"}, 1)
	f.runOnce(Desired{Op: naming.Apply, InputsHash: "h2:1", Scope: &naming.Scope{Replace: []string{"a.b"}}}, 2)
	f.object.desired.Scope = nil
	f.expect(Idle, ReasonDone)
}
