package runtime

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestPlanLimitActsOnlyWhileThePlanIsAnnounced(t *testing.T) {
	planned := func(action string, n int) string {
		return strings.Repeat(`{"change":{"action":"`+action+`"},"type":"planned_change"}`+"\n", n)
	}
	const summary, read = `{"type":"change_summary"}` + "\n", `{"hook":{"action":"read"},"type":"apply_start"}` + "\n"
	for name, tt := range map[string]struct {
		reads []string
		stops bool
	}{
		"at the limit":              {reads: []string{planned("create", 2), summary}},
		"past it":                   {reads: []string{read, planned("create", 2), planned("delete", 1), summary}, stops: true},
		"the plan has ended":        {reads: []string{planned("create", 3) + summary, planned("create", 1)}},
		"the plan has failed":       {reads: []string{"OpenTofu planned the following actions, but then encountered a problem:\n", planned("create", 3)}},
		"moves save no state":       {reads: []string{planned("move", 3)}},
		"more may be in the pipe":   {reads: []string{(planned("create", 3) + strings.Repeat(" ", readSize))[:readSize], summary}},
		"a saved plan is under way": {reads: []string{planned("create", 3) + `{"type":"apply_start"}`}},
	} {
		stopped := false
		l := &planLimit{to: io.Discard, left: 2, exceeded: func() { stopped = true }, cmd: &exec.Cmd{Process: &os.Process{}}}
		for _, data := range tt.reads {
			_, _ = l.Write([]byte(data))
		}
		if stopped != tt.stops {
			t.Errorf("%s: stopped %t", name, stopped)
		}
	}
}
