package next

import (
	"fmt"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/naming"
)

func TestPlainJobIsNeverToldToLaunch(t *testing.T) {
	stopAt := func(o cause.Object) func(*Facts) {
		return func(f *Facts) {
			o.Address = "a.b"
			f.refuse(o)
			f.note(journal.Entry{Address: "a.b", Status: journal.Created, ID: "1"})
		}
	}
	for says, since := range map[string]func(*Facts){
		"retries by itself, create the Job again.": func(*Facts) {},
		"--import a.b=i-1":                         stopAt(cause.Object{Kind: cause.Question, Candidates: []string{"i-1"}}),
		"-- untaint a.b":                           stopAt(cause.Object{Kind: cause.HalfMade, Tainted: true}),
		"--op=plan --replace=a.b": func(f *Facts) {
			f.refuse(cause.Object{Kind: cause.StaleSecret, Address: "a.b"})
			f.Retry.Cause.NeedsPlan = true
		},
		"a Job with --op=recover": func(f *Facts) {
			stopAt(cause.Object{Kind: cause.RanOnce})(f)
			f.Retry.Cause.NeedsPlan = true
		},
		"give --expect-plan=p3:new": func(f *Facts) { f.plan(naming.Scope{}) },
		"log of pod":                func(f *Facts) { f.Run.Outcome, f.Run.Reason = "Failed", "step" },
		"captf state rescue prod":   func(f *Facts) { f.Run.Outcome = "StateUnsaved" },
		"the same Job will stop for a new approval": func(f *Facts) {
			f.Run.Outcome, f.Run.Reason = "Failed", "provider"
			f.Approvals.Last.Progress.Resources = map[string]approval.Steps{"a.b": {Create: approval.Failed}}
		},
		"The same Job would be refused": func(f *Facts) { f.refuse() },
		"could replace an object twice": func(f *Facts) {
			f.Run.Approved = ""
			f.Jobs["first"] = Job{Scope: &naming.Scope{Replace: []string{"a.b"}}}
		},
	} {
		f := evicted()
		since(&f)
		for _, run := range []*history.Run{f.Run, f.Retry, f.Plan} {
			if run != nil {
				run.Plain = &history.Plain{Pod: "pod"}
			}
		}
		parts := f.Step(Words{Captf: "captf", Stack: "prod", PodLog: func(pod string) string { return "log of " + pod }}).Parts
		text := fmt.Sprint(parts)
		if !strings.Contains(text, says) || strings.Contains(strings.ToLower(text), "launch") || strings.Contains(text, "same command") || !strings.Contains(text, "reate the Job again.") {
			t.Errorf("want %q, no launch, and the Job again: %s", says, text)
		}
	}
}
