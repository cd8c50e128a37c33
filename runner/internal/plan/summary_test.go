package plan

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	tfjson "github.com/hashicorp/terraform-json"
)

var mixed = Summary{
	Create: 2, Update: 2, Replace: 2, Delete: 1, OutputChanges: 2, Import: 1, Move: 1,
	Resources: []Change{
		{Address: "module.child.terraform_data.worker[0]", Action: Create},
		{Address: "module.child.terraform_data.worker[1]", Action: Create},
		{Address: "terraform_data.adopted", Action: Import},
		{Address: "terraform_data.gone", Action: Delete},
		{Address: "terraform_data.new", Action: Move},
		{Address: "terraform_data.renewed", Action: Replace},
		{Address: "terraform_data.replaced", Action: Replace},
		{Address: "terraform_data.secret", Action: Update},
		{Address: "terraform_data.updated", Action: Update},
	},
}

func TestSummariseRealPlans(t *testing.T) {
	tests := []struct {
		plan string
		want Summary
	}{
		{"tofu-mixed", mixed},
		{"terraform-mixed", mixed},
		{"tofu-nothing", Summary{}},
		{"tofu-forget", Summary{Create: 2, Forget: 2, Resources: []Change{
			{Address: "terraform_data.abandoned", Action: ForgetCreate},
			{Address: "terraform_data.forgotten", Action: Forget},
			{Address: "terraform_data.source", Action: Create},
		}}},
	}
	for _, tt := range tests {
		t.Run(tt.plan, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, Summarise(load(t, tt.plan))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestSummariseConstructed(t *testing.T) {
	rc := func(members, change string) string {
		return `"resource_changes":[{"address":"x.a"` + members + `,"change":{` + change + `}}]`
	}
	one := func(s Summary, action string) Summary {
		s.Resources = []Change{{Address: "x.a", Action: action, AlsoImported: s.Import > 0 && action != Import, AlsoMoved: s.Move > 0 && action != Move}}
		return s
	}
	tests := []struct {
		name, plan string
		want       Summary
	}{
		{"replace, destroy first", rc("", `"actions":["delete","create"]`), one(Summary{Replace: 1}, Replace)},
		{"replace, create first", rc("", `"actions":["create","delete"]`), one(Summary{Replace: 1}, Replace)},
		{"create then forget", rc("", `"actions":["create","forget"]`), one(Summary{Create: 1, Forget: 1}, ForgetCreate)},
		{"unknown company of a delete", rc("", `"actions":["new-verb","delete"]`), one(Summary{Delete: 1}, Delete)},
		{"import with update", rc("", `"actions":["update"],"importing":{"id":"i"}`), one(Summary{Update: 1, Import: 1}, Update)},
		{"move with update", rc(`,"previous_address":"x.b"`, `"actions":["update"]`), one(Summary{Update: 1, Move: 1}, Update)},
		{"move of an import", rc(`,"previous_address":"x.b"`, `"actions":["no-op"],"importing":{"id":"i"}`), one(Summary{Import: 1, Move: 1}, Import)},
		{"data source", rc(`,"mode":"data"`, `"actions":["read"]`), Summary{}},
		{"deposed object", rc(`,"deposed":"1"`, `"actions":["delete"]`), one(Summary{Delete: 1}, Delete)},
		{"two objects of an address", `"resource_changes":[{"address":"x.a","change":{"actions":["update"]}},` +
			`{"address":"x.a","deposed":"1","change":{"actions":["delete"]}}]`,
			Summary{Update: 1, Delete: 1, Resources: []Change{{Address: "x.a", Action: Delete}, {Address: "x.a", Action: Update}}}},
		{"deferred", `"deferred_changes":[{"resource_change":{"address":"x.a","change":{"actions":["delete"]}}}]`, Summary{}},
		{"output", `"output_changes":{"o":{"actions":["update"]},"p":{"actions":["no-op"]}}`, Summary{OutputChanges: 1}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, Summarise(planOf(t, tt.plan))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestDrift(t *testing.T) {
	want := Summary{
		Create: 2, Update: 2, Replace: 2, Delete: 1,
		Resources: []Change{
			{Address: "module.child.terraform_data.worker[0]", Action: Create},
			{Address: "module.child.terraform_data.worker[1]", Action: Create},
			{Address: "terraform_data.gone", Action: Delete},
			{Address: "terraform_data.renewed", Action: Replace},
			{Address: "terraform_data.replaced", Action: Replace},
			{Address: "terraform_data.secret", Action: Update},
			{Address: "terraform_data.updated", Action: Update},
		},
	}
	for _, name := range []string{"tofu-drift", "terraform-drift"} {
		if diff := cmp.Diff(want, Drift(load(t, name))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// For each of these plans, a runtime exits with 2, but none of them is drift.
func TestDriftIgnoresNoise(t *testing.T) {
	p := planOf(t, `
		"resource_changes":[
			{"address":"x.same","change":{"actions":["no-op"]}},
			{"address":"x.moved","previous_address":"x.old","change":{"actions":["no-op"]}},
			{"address":"x.adopted","change":{"actions":["no-op"],"importing":{"id":"1"}}},
			{"address":"x.forgotten","change":{"actions":["forget"]}},
			{"address":"data.x.read","mode":"data","change":{"actions":["read"]}}],
		"resource_drift":[{"address":"x.same","change":{"actions":["update"]}}],
		"output_changes":{"o":{"actions":["create"]}}`)
	if got := Drift(p); !isEmpty(got) {
		t.Errorf("got %+v, want no drift", got)
	}
}

func isEmpty(s Summary) bool { return cmp.Equal(s, Summary{}, cmpopts.EquateEmpty()) }

func TestDestructive(t *testing.T) {
	harmless := Summary{Create: 1, Update: 1, OutputChanges: 1, Import: 1, Move: 1, Forget: 1}
	if harmless.Destructive() || !(Summary{Replace: 1}).Destructive() || !(Summary{Delete: 1}).Destructive() {
		t.Error("only a replacement and a delete are destructive")
	}
}

func TestNothingOfNoPlan(t *testing.T) {
	holes := &tfjson.Plan{ResourceChanges: []*tfjson.ResourceChange{nil, {}}, OutputChanges: map[string]*tfjson.Change{"o": nil}}
	for _, p := range []*tfjson.Plan{nil, {}, holes} {
		if s, d := Summarise(p), Drift(p); !isEmpty(s) || !isEmpty(d) {
			t.Errorf("got %+v and %+v, want nothing", s, d)
		}
	}
}
