package successor

import (
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// The other cases are tested through the command, in package launchcmd and in e2e/launch.
func TestDecideAfterAnEviction(t *testing.T) {
	replace := func(f *facts) { f.launch.Desired.Scope = &naming.Scope{Replace: []string{"a.b"}} }
	saveFailed := func(f *facts) {
		f.outcome = launch.Outcome{Verdict: launch.Failed, Reason: "backend"}
		f.handover.SaveFailed = true
	}
	for name, tt := range map[string]struct {
		change  func(*facts)
		refusal string
	}{
		"approved replacement":   {func(f *facts) { replace(f); f.approved = "p3:a" }, ""},
		"unanswered replacement": {func(f *facts) { replace(f); f.launch.Desired.Approval.Await = time.Minute }, ""},
		"planned replacement":    {func(f *facts) { replace(f); f.launch.Desired.Op = naming.Plan }, ""},
		"restore":                {func(f *facts) { f.launch.Desired.Op = naming.Restore }, "restore is never repeated"},
		"unsaved":                {func(f *facts) { f.outcome.Verdict = launch.StateUnsaved }, "could not save"},
		"failed save":            {saveFailed, ""},
		"failed save, no retry":  {func(f *facts) { saveFailed(f); f.launch.Retry = 3 }, "used up"},
		"failed save, secrets":   {func(f *facts) { saveFailed(f); f.handover.WriteOnly = "a.b" }, "generated secret"},
		"other backend error":    {func(f *facts) { saveFailed(f); f.handover.SaveFailed = false }, "has failed"},
		"declined":               {func(f *facts) { f.declined = true }, "declined"},
		"copy":                   {func(f *facts) { f.copied = true }, "is a copy"},
		"older launcher":         {func(f *facts) { f.launch = nil }, "does not record its settings"},
		"action":                 {func(f *facts) { f.handover.Actions = "action.a.b" }, "action.a.b may have been interrupted"},
		"write-only":             {func(f *facts) { f.handover.WriteOnly = "a.b, a.c" }, "a.b, a.c share a generated secret"},
	} {
		t.Run(name, func(t *testing.T) {
			f := facts{
				launch:  &Launch{Desired: launch.Desired{Op: naming.Apply}, Retries: 3},
				outcome: launch.Outcome{Verdict: launch.Interrupted, Reason: launch.ReasonDisruption},
				watched: true, handover: &handover.Facts{},
			}
			tt.change(&f)
			_, refusal := decide(f)
			if (refusal == nil) != (tt.refusal == "") || (refusal != nil && !strings.Contains(refusal.Why, tt.refusal)) {
				t.Errorf("refusal %+v, want %q", refusal, tt.refusal)
			}
		})
	}
}
