package preflight

import (
	"errors"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

var (
	prod     = naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "prod"}
	byHand   = []metav1.ObjectMeta{{Annotations: map[string]string{rootslot.Annotation: `{"byHand":true}`}}}
	withTwin = Facts{Twin: &Twin{Shared: "a.b"}}
)

// cell is what a rule does for one starter. It has words of its refusal or of its warning, or else why it is exempt.
type cell struct{ refuses, warns, exempt string }

func (c cell) want(t *testing.T, name string, run Run, facts Facts) {
	t.Helper()
	run.Stack, run.Captf = prod, "captf"
	refusal, warnings := Check(run, facts)
	var got cell
	if refusal != nil {
		got.refuses = refusal.Text
	}
	for _, w := range warnings {
		got.warns += w.Text
	}
	has := func(text, words string) bool { return (text == "") == (words == "") && strings.Contains(text, words) }
	if !has(got.refuses, c.refuses) || !has(got.warns, c.warns) {
		t.Errorf("%s, by starter %d: got %+v, want %+v", name, run.By, got, c)
	}
}

func TestEveryRuleForEveryStarter(t *testing.T) {
	var (
		byTrust    = cell{exempt: "package trust refuses it, by the same comparison with the backups, and by the Jobs too"}
		itsOwn     = cell{exempt: "the state is its own, or one that it takes over on purpose"}
		firstPod   = cell{exempt: "the launcher has checked the Job before its first pod"}
		forgetting = cell{warns: "was forgotten at 1970-01-01 00:01:40Z"}
	)
	rules := map[Rule]struct {
		run   Run
		facts Facts
		cells [4]cell // by starter
	}{
		LostState: {Run{Op: naming.Apply}, Facts{Lost: errors.New("no state")}, [4]cell{
			Launch: byTrust, Controller: byTrust, PlainJob: {refuses: "captf state forget prod -n ns"}, Queue: firstPod,
		}},
		SharedObjects: {Run{Op: naming.Destroy}, withTwin, [4]cell{
			Launch: {refuses: "needs --approve"}, Controller: {refuses: "policy Keep"}, PlainJob: {refuses: "needs --expect-plan"}, Queue: firstPod,
		}},
		ControllersState: {Run{Op: naming.Apply}, Facts{Custody: Custody{Owners: []metav1.OwnerReference{{Kind: "TerraformCluster", Name: "prod"}}}}, [4]cell{
			Launch:     {exempt: "a person may launch on a controller's stack: the two share their Leases, and the controller keeps its root"},
			Controller: itsOwn, PlainJob: {refuses: "belongs to TerraformCluster prod"}, Queue: firstPod,
		}},
		LaunchersState: {Run{Op: naming.Apply}, Facts{Custody: Custody{Applying: "first"}}, [4]cell{
			Launch: {exempt: "it waits for the Lease, and asks for the approval that the stack requires"}, Controller: itsOwn, PlainJob: {refuses: "job first"}, Queue: firstPod,
		}},
		ForgottenName: {Run{Op: naming.Apply}, Facts{Forgotten: Forgotten{At: time.Unix(100, 0), Empty: true}}, [4]cell{
			Launch: forgetting, Controller: forgetting, PlainJob: forgetting, Queue: firstPod,
		}},
		RepeatedReplace: {Run{Op: naming.Apply, Scope: naming.Scope{Replace: []string{"a.b"}}}, Facts{}, [4]cell{
			Launch:     {exempt: "this is its first attempt; for a successor it asks ReplacesUnapproved itself"},
			Controller: {exempt: "it never replaces on request"},
			PlainJob:   {exempt: "it cannot tell a retry from a new Job, so docs/job.md asks for backoffLimit 0"},
			Queue:      {refuses: "twice"},
		}},
	}
	for _, row := range table {
		tt := rules[row.rule]
		for by, c := range tt.cells {
			tt.run.By = Starter(by)
			if c == (cell{}) || tt.run.Needs(row.rule) != (c.exempt == "") {
				t.Errorf("rule %d, starter %d: the cell is %+v, and the rule applies: %t", row.rule, by, c, tt.run.Needs(row.rule))
			}
			c.want(t, "its row", tt.run, tt.facts)
		}
	}
}

func TestWhatARuleLetsThrough(t *testing.T) {
	forgotten := Facts{Forgotten: Forgotten{At: time.Unix(100, 0), Empty: true}}
	for name, tt := range map[string]struct {
		run   Run
		facts Facts
		want  cell
	}{
		"the restore of a lost state":   {run: Run{Op: naming.Restore}, facts: Facts{Lost: errors.New("no state")}},
		"an approved destroy of a twin": {Run{Op: naming.Destroy, Approved: true}, withTwin, cell{warns: "both manage a.b"}},
		"the plan of that destroy":      {Run{Op: naming.Plan, Scope: naming.Scope{Destroy: true}}, withTwin, cell{warns: "both manage a.b"}},
		"a check of a controller's":     {run: Run{Op: naming.Drift}, facts: Facts{Custody: Custody{Roots: []metav1.ObjectMeta{{}}}}},
		"a move to an own backend":      {run: Run{Op: naming.Apply, OwnBackend: true}, facts: forgotten},
	} {
		tt.run.By = PlainJob
		tt.want.want(t, name, tt.run, tt.facts)
	}
	for _, run := range []Run{{Approved: true}, {Asks: true}} {
		run.By, run.Op, run.Scope.Replace = Queue, naming.Apply, []string{"a.b"}
		cell{}.want(t, "a reviewed replacement", run, Facts{})
	}
}

func TestStackOfAPlainJobStaysOpen(t *testing.T) {
	applied := history.Run{Op: naming.Apply, Outcome: "Succeeded", Plain: &history.Plain{}, Started: time.Unix(100, 0)}
	launched := history.Run{Op: naming.Apply, Outcome: "Succeeded", Started: time.Unix(200, 0)}
	killed := history.Run{Op: naming.Apply, Outcome: "Interrupted", Unfinished: true, Plain: &history.Plain{}}
	failed := killed
	failed.Changes = &result.Changes{Add: 1}
	closed := cell{refuses: "a launcher has recorded"}
	for name, tt := range map[string]struct {
		change func(*Facts)
		want   cell
	}{
		"after a launch":         {change: func(*Facts) {}},
		"beside a launch":        {change: func(f *Facts) { f.Custody.Applying = "job" }},
		"after a partial apply":  {change: func(f *Facts) { f.Custody.Runs[0] = failed }},
		"after a killed apply":   {func(f *Facts) { f.Custody.Runs[0] = killed }, closed},
		"only ever launched":     {func(f *Facts) { f.Custody.Runs[0] = launched }, closed},
		"destroyed in between":   {func(f *Facts) { f.Custody.Runs[1].Op = naming.Destroy }, closed},
		"forgotten in between":   {func(f *Facts) { f.Forgotten.At = time.Unix(150, 0) }, closed},
		"it requires approvals":  {func(f *Facts) { f.Custody.RequiresApproval = true }, cell{refuses: "requires an approval"}},
		"a controller's by root": {func(f *Facts) { f.Custody.Roots = []metav1.ObjectMeta{{}} }, cell{refuses: "a controller has recorded"}},
	} {
		facts := Facts{Custody: Custody{Roots: byHand, Runs: []history.Run{applied, launched}}}
		tt.change(&facts)
		tt.want.want(t, name, Run{By: PlainJob, Op: naming.Apply}, facts)
	}
}
