//go:build integration

package operations

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// row is one step in the life of a state. The rows of a scenario run in order, on one state.
type row struct {
	name    string
	prepare func(t *testing.T, f *harness.Fixture)
	op      string
	flags   []string
	code    int
	steps   string
	state   []string // managed resources afterwards; nil means any
	check   func(t *testing.T, o harness.Outcome)
}

// life is the scenario: the operations that an object goes through from its first apply to its destroy.
var life = []row{
	{
		name: "first apply", op: "apply", steps: "init apply", state: harness.Both,
		check: func(t *testing.T, o harness.Outcome) {
			harness.WantChanges(t, o, result.Changes{Add: 2})
			if o.Result.Runtime.Version == "" || !o.Result.Image.ProvidersMirror {
				t.Errorf("version %q, mirror %v", o.Result.Runtime.Version, o.Result.Image.ProvidersMirror)
			}
		},
	},
	{
		name: "apply without changes", op: "apply", steps: "init apply", state: harness.Both,
		check: func(t *testing.T, o harness.Outcome) { harness.WantChanges(t, o, result.Changes{}) },
	},
	{
		name: "no drift", op: "drift", steps: "init plan", state: harness.Both,
		check: func(t *testing.T, o harness.Outcome) { wantDrift(t, o, result.Drift{}) },
	},
	{
		name: "plan without changes", op: "plan", steps: "init plan", state: harness.Both,
		flags: []string{"--plan-key-file", "plan.key"},
		check: func(t *testing.T, o harness.Outcome) {
			if p := o.Result.Plan; p == nil || p.Create+p.Update+p.Replace+p.Delete != 0 || !strings.HasPrefix(p.Hash, "p3:") {
				t.Errorf("plan = %+v, want an empty one with a hash", p)
			}
		},
	},
	{
		name: "drift", op: "drift", steps: "init plan", state: harness.Both,
		prepare: func(t *testing.T, f *harness.Fixture) {
			harness.Overwrite(t, filepath.Join(f.Files, "first"), "changed by hand")
			harness.Remove(t, filepath.Join(f.Files, "second"))
		},
		check: func(t *testing.T, o harness.Outcome) {
			wantDrift(t, o, result.Drift{Detected: true, Create: 1, Update: 1, SaveSkipped: true, Resources: []result.Change{
				{Address: "probe_file.first", Action: "update"}, {Address: "probe_file.second[0]", Action: "create"},
			}})
		},
	},
	{
		name: "apply repairs the drift", op: "apply", steps: "init apply", state: harness.Both,
		check: func(t *testing.T, o harness.Outcome) { harness.WantChanges(t, o, result.Changes{Add: 1, Change: 1}) },
	},
	{
		name: "refresh", op: "refresh", steps: "init state-pull apply-refresh-only", state: harness.Both,
		prepare: func(t *testing.T, f *harness.Fixture) {
			harness.Overwrite(t, filepath.Join(f.Files, "first"), "by hand again")
		},
		check: func(t *testing.T, o harness.Outcome) {
			if o.Result.Changes != nil || strings.Contains(o.Stdout, "Apply complete!") {
				t.Errorf("want no changes, and no summary of an apply\n%s", o)
			}
		},
	},
	{
		name: "a delete is blocked", op: "apply", flags: []string{"--guard-deletes", "--inputs-hash", "h2:new", "--allow-deletes-hash", "h2:old"},
		code: 4, steps: "init plan show-json", state: harness.Both,
		prepare: func(t *testing.T, f *harness.Fixture) { f.Variables(t, map[string]string{"second": "false"}) },
		check: func(t *testing.T, o harness.Outcome) {
			want := []result.ErrorResource{{Address: "probe_file.second[0]", Summary: "delete"}}
			if e := o.Result.Error; e == nil || e.Kind != result.KindBlocked || cmp.Diff(want, e.Resources) != "" {
				t.Errorf("error = %+v, want blocked for %v", e, want)
			}
		},
	},
	{
		name: "a delete is allowed for these inputs", op: "apply", flags: []string{"--guard-deletes", "--inputs-hash", "h2:new", "--allow-deletes-hash", "h2:new"},
		steps: "init plan show-json apply", state: []string{"probe_file.first"},
		check: func(t *testing.T, o harness.Outcome) {
			harness.WantChanges(t, o, result.Changes{Change: 1, Destroy: 1})
		},
	},
	{
		name: "guarded apply without changes", op: "apply", flags: []string{"--guard-deletes"},
		steps: "init plan apply", state: []string{"probe_file.first"},
		check: func(t *testing.T, o harness.Outcome) { harness.WantChanges(t, o, result.Changes{}) },
	},
	{
		name: "an approved plan that is already done", op: "apply", flags: []string{"--plan-key-file", "plan.key", "--expect-plan", harness.OtherPlan},
		code: 4, steps: "init plan", state: []string{"probe_file.first"},
		check: func(t *testing.T, o harness.Outcome) {
			if e := o.Result.Error; e == nil || e.Kind != result.KindPlanChanged {
				t.Errorf("error = %+v; want plan-changed", e)
			}
			harness.CheckText(t, harness.LastLine(o.Stderr), []string{"has no changes", "already done"})
		},
	},
	{
		name: "another plan than the approved one", op: "apply", flags: []string{"--plan-key-file", "plan.key", "--expect-plan", harness.OtherPlan},
		prepare: func(t *testing.T, f *harness.Fixture) { f.Variables(t, nil) },
		code:    4, steps: "init plan show-json", state: []string{"probe_file.first"},
		check: func(t *testing.T, o harness.Outcome) {
			if e := o.Result.Error; e == nil || e.Kind != result.KindPlanChanged || o.Result.Plan.Create != 1 {
				t.Errorf("error = %+v, plan = %+v; want plan-changed and the new plan", e, o.Result.Plan)
			}
			harness.CheckText(t, harness.LastLine(o.Stderr), []string{"review the new plan and approve it"})
		},
	},
	{
		name: "a provider error", op: "apply", code: 1, steps: "init apply", state: []string{"probe_file.first"},
		prepare: func(t *testing.T, f *harness.Fixture) {
			harness.Remove(t, f.Files+"/first")
			f.Write(t, "fail_override.tf", harness.FailingSecond)
		},
		check: func(t *testing.T, o harness.Outcome) {
			e := o.Result.Error
			if e == nil || e.Kind != result.KindStep || e.Reason != result.ReasonProvider || e.Step != "apply" {
				t.Fatalf("error = %+v, want a provider error of apply", e)
			}
			if !slices.ContainsFunc(e.Resources, func(r result.ErrorResource) bool { return r.Address == "probe_file.second[0]" }) {
				t.Errorf("resources = %v, want the failing address", e.Resources)
			}
			if !strings.Contains(e.Tail, "refused on demand") {
				t.Errorf("tail = %q, want what the provider said", e.Tail)
			}
		},
	},
	{
		name: "a configuration error", op: "apply", code: 1, steps: "init apply",
		prepare: func(t *testing.T, f *harness.Fixture) {
			harness.Remove(t, filepath.Join(f.Config, "fail_override.tf"))
			f.Write(t, "broken.tf", `output "x" { value = var.undeclared }`)
		},
		check: func(t *testing.T, o harness.Outcome) {
			if e := o.Result.Error; e == nil || e.Reason != result.ReasonConfig || !strings.Contains(e.Tail, "undeclared") {
				t.Errorf("error = %+v, want a configuration error", e)
			}
		},
	},
	{
		name: "destroy", op: "destroy", steps: "init state-pull destroy", state: []string{},
		prepare: func(t *testing.T, f *harness.Fixture) { harness.Remove(t, filepath.Join(f.Config, "broken.tf")) },
		check:   func(t *testing.T, o harness.Outcome) { harness.WantChanges(t, o, result.Changes{Destroy: 1}) },
	},
}

func TestLife(t *testing.T) {
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		harness.Overwrite(t, filepath.Join(f.Dir, "plan.key"), strings.Repeat("k", 32))
		for _, r := range life {
			if !t.Run(r.name, func(t *testing.T) { r.test(t, f) }) {
				return
			}
		}
	})
}

func (r row) test(t *testing.T, f *harness.Fixture) {
	before := harness.ParseState(t, f.Backend.State(t))
	if r.prepare != nil {
		r.prepare(t, f)
	}
	o := f.Must(t, r.code, r.op, r.flags...)
	// Only a local run has somebody to show a refused plan to.
	steps := strings.TrimSuffix(o.Steps(), " show")
	if r.code == result.ExitFailed { // the runner reads a state outside Secrets for the values that its error must hide
		steps = strings.TrimSuffix(steps, " state-pull")
	}
	if diff := cmp.Diff(r.steps, steps); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}
	after := harness.ParseState(t, f.Backend.State(t))
	if r.state != nil {
		if diff := cmp.Diff(r.state, append([]string{}, after.Addresses()...)); diff != "" {
			t.Errorf("resources in the state (-want +got):\n%s", diff)
		}
	}
	if before.Lineage != "" && after.Lineage != before.Lineage || after.Serial < before.Serial {
		t.Errorf("state went from serial %d of %s to %d of %s", before.Serial, before.Lineage, after.Serial, after.Lineage)
	}
	if id := f.Backend.Holder(t); id != "" {
		t.Errorf("lock %s is still held", id)
	}
	if (r.code == 0) != (o.Result.Error == nil) {
		t.Errorf("error = %+v with exit %d", o.Result.Error, r.code)
	}
	for _, secret := range []string{"hunter2-hunter2", "correct-horse-battery"} {
		if strings.Contains(o.String(), secret) {
			t.Errorf("a secret is printed:\n%s", o)
		}
	}
	r.check(t, o)
	if t.Failed() {
		t.Log(o)
	}
}

func wantDrift(t *testing.T, o harness.Outcome, want result.Drift) {
	t.Helper()
	got := o.Result.Drift
	if got == nil {
		t.Fatal("no drift in the result")
	}
	if len(got.Resources) == 0 {
		got.Resources = nil
	}
	if diff := cmp.Diff(&want, got); diff != "" {
		t.Errorf("drift (-want +got):\n%s", diff)
	}
}
