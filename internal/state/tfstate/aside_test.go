package tfstate

import (
	"slices"
	"strings"
	"testing"
)

func TestALaterRunPutsBackWhatWasSetAside(t *testing.T) {
	for at, key := range map[string]string{"vm.a": "", "vm.a[1]": `"index_key": 1,`, `vm.a["x\""]`: `"index_key": "x\"",`} {
		state := File{Bytes: []byte(`{"version": 4, "resources": [{"mode": "managed", "type": "vm", "name": "a", "instances": [{` + key + `"attributes": {"id": "old"}}]}]}`)}
		edit := func(change func(*Document)) {
			doc, err := Edit(state.Bytes)
			if err != nil {
				t.Fatal(err)
			}
			change(doc)
			state = doc.After(state)
		}
		edit(func(d *Document) { d.SetAside(map[string]bool{at: true}, nil) })
		if !state.HasAside() || state.Has(at, "") {
			t.Errorf("%s is not free: %s", at, state.Bytes)
		}
		edit((*Document).PutBack)
		if id, _ := state.Current(at); id != "old" || state.HasAside() {
			t.Errorf("%s is not back: %s", at, state.Bytes)
		}
	}
}

// The state is written and read between the steps, as it is after a second kill.
func TestSuccessorDeposesAnObjectUnlessThatWasToBeDeletedFirst(t *testing.T) {
	const at = "vm.a"
	for _, deletesFirst := range []bool{false, true} {
		for _, successor := range []string{"", `{"attributes": {"id": "new"}},`} {
			doc, _ := Edit([]byte(`{"version": 4, "resources": [{"mode": "managed", "type": "vm", "name": "a", "instances": [` +
				`{"attributes": {"id": "old"}}, {"deposed": "1", "attributes": {"id": "older"}}]}]}`))
			doc.SetAside(map[string]bool{at: true}, map[string]bool{at: deletesFirst})
			doc, err := Edit([]byte(strings.Replace(string(doc.After(File{}).Bytes), `"instances":[`, `"instances":[`+successor, 1)))
			if err != nil {
				t.Fatal(err)
			}
			doc.PutBack()
			want := []Instance{{ID: "old"}, {ID: "older", Deposed: true}}
			if successor != "" {
				want = []Instance{{ID: "new"}, {ID: "old", Deposed: true}, want[1]}
			}
			if successor != "" && deletesFirst {
				want = slices.Delete(want, 1, 2)
			}
			state := doc.After(File{})
			isSame := func(a, b Instance) bool { return a.ID == b.ID && a.Deposed == b.Deposed }
			if !slices.EqualFunc(state.Instances[at], want, isSame) || state.HasAside() {
				t.Errorf("deletes first %t, successor %q: %s", deletesFirst, successor, state.Bytes)
			}
		}
	}
}
