//go:build integration

package explain

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// ids ignores the IDs, which each apply generates anew.
var ids = cmpopts.IgnoreSliceElements(func(v Value) bool { return v.Path == "id" })

func TestDiffOfStatesOfBothRuntimes(t *testing.T) {
	eachRuntime(t, func(t *testing.T, w workdir) {
		before := w.applied(t)
		w.must(t, "state", "mv", "terraform_data.nested", "terraform_data.renamed")
		changed := strings.NewReplacer(
			`variable "text" { default = "one" }`, `variable "text" { default = "two" }`,
			`"b/\"c\"" = 2`, `"new" = 3`,
			`"login swordfish-0"`, `"logout swordfish-0"`,
			`closed = "in-a-nested-0bject"`, `closed = "s3cr3t-0utput"`,
			`"terraform_data" "nested"`, `"terraform_data" "renamed"`,
			`output "open"`, `output "opened"`,
		).Replace(root)
		moved := w.must(t, "state", "list")
		d := diff(t, before, moved)
		if diff := cmp.Diff([]Moved{{"terraform_data.nested", "terraform_data.renamed"}}, d.Moved); diff != "" {
			t.Errorf("moved (-want +got):\n%s", diff)
		}
		d = diff(t, moved, w.apply(t, changed))
		want := []string{`probe_file.second["b/\"c\""]`}
		if diff := cmp.Diff(want, addresses(d.Removed)); diff != "" {
			t.Errorf("removed (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff([]string{`probe_file.second["new"]`}, addresses(d.Added)); diff != "" {
			t.Errorf("added (-want +got):\n%s", diff)
		}
		checkChanges(t, w, d)
	})
}

func addresses(all []Reference) []string {
	var names []string
	for _, r := range all {
		names = append(names, r.Address)
	}
	return names
}

func checkChanges(t *testing.T, w workdir, d *Difference) {
	t.Helper()
	second := Reference{Address: `probe_file.second["a"]`, Mode: "managed", Provider: "example.test/captf/probe.other"}
	data := Reference{Address: "terraform_data.renamed", Mode: "managed", Provider: "terraform.io/builtin/terraform"}
	want := []Change{
		{Reference: second, Attributes: []Value{{Path: "content", Action: Changed, Before: new(`"one"`), After: new(`"two"`)}}},
		{Reference: data, Attributes: []Value{
			{Path: "input.closed", Action: Changed, Sensitive: true},
			{Path: "input.motd", Action: Changed, Before: new(`"login (sensitive)"`), After: new(`"logout (sensitive)"`)},
			{Path: "output.closed", Action: Changed, Before: new(`"(sensitive)"`), After: new(`"(sensitive)"`)},
			{Path: "output.motd", Action: Changed, Before: new(`"login (sensitive)"`), After: new(`"logout (sensitive)"`)},
		}},
	}
	ofRoot := cmpopts.IgnoreSliceElements(func(c Change) bool { return strings.HasPrefix(c.Address, "module.") })
	if diff := cmp.Diff(want, d.Changed, ofRoot, ids); diff != "" {
		t.Errorf("changed by %s (-want +got):\n%s", w.runtime.Name, diff)
	}
	outputs := []Value{{Path: "open", Action: Removed, Before: new(`"one"`)}, {Path: "opened", Action: Added, After: new(`"two"`)}}
	if diff := cmp.Diff(outputs, d.Outputs); diff != "" {
		t.Errorf("outputs (-want +got):\n%s", diff)
	}
	if d.After.Serial <= d.Before.Serial || d.After.Lineage != d.Before.Lineage || len(d.Notes) > 0 {
		t.Errorf("before %+v, after %+v, notes %q", d.Before, d.After, d.Notes)
	}
}

func TestDiffOfAnEncryptedStateIsThatOfItsEnvelope(t *testing.T) {
	eachRuntime(t, func(t *testing.T, w workdir) {
		if w.runtime.Name != "tofu" {
			return // Terraform cannot encrypt
		}
		before := w.apply(t, encryption+`resource "terraform_data" "x" {}`)
		after := w.apply(t, encryption+`resource "terraform_data" "y" {}`)
		d := diff(t, before, after)
		if !d.Empty() || d.Same || !d.Before.Encrypted || d.After.Serial <= d.Before.Serial {
			t.Errorf("got %+v", d)
		}
		if !strings.Contains(strings.Join(d.Notes, "\n"), "resources and outputs are not compared") {
			t.Errorf("the notes are %q", d.Notes)
		}
		if d := diff(t, before, before); !d.Same {
			t.Errorf("one state with itself: %+v", d)
		}
	})
}
