package tfstate

import "testing"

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
