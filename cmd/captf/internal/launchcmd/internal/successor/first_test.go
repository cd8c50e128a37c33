package successor

import (
	"testing"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

type bareObject struct {
	launch.Completer
	op naming.Op
}

func (o bareObject) Desired() launch.Desired { return launch.Desired{Op: o.op} }

func (bareObject) Complete(*launch.Record, *state.Summary) (launch.Template, map[string][]byte, error) {
	return launch.Template{}, nil, nil
}

func TestJobThatChangesResourcesKeepsAHandoverWithoutRetries(t *testing.T) {
	for op, want := range map[naming.Op]bool{naming.Apply: true, naming.Destroy: true, naming.Plan: false} {
		template, _, err := First{Completer: bareObject{op: op}}.Complete(nil, nil)
		if err != nil || template.KeepHandover != want {
			t.Errorf("%s: keeps a handover: %t, %v", op, template.KeepHandover, err)
		}
	}
}
