package tfstate

import (
	"cmp"
	"encoding/json"
	"strings"
)

// asidePrefix starts the key of an object that is set aside. Its own key follows as JSON, so that a later
// run can put the object back.
const asidePrefix = "captf-replaced:"

// deletedSuffix ends that key if the object was to be deleted before its successor was created. It is a space, so that
// an older runner still finds valid JSON in the key, and can put the object back.
const deletedSuffix = " "

// SetAside gives the objects at these addresses keys that no configuration has, to make room for the import
// of their successors. A deposed object would still be in the way. deleted has those of the addresses whose
// replacement deletes first.
func (d *Document) SetAside(addresses, deleted map[string]bool) {
	for _, r := range d.resources {
		for _, i := range r.instances {
			at, key := r.addressOf(i), asidePrefix+cmp.Or(string(i["index_key"]), "null")
			switch {
			case deleted[at] && i["deposed"] == nil:
				i["index_key"] = encode(key + deletedSuffix)
			case addresses[at]:
				i["index_key"] = encode(key)
				i["create_before_destroy"] = encode(true)
			}
		}
	}
}

// PutBack gives all such objects their keys again. One whose successor has been imported is deposed, so that
// an apply deletes it only once the successor is complete. If its replacement deletes first, it is dropped instead: it
// may have the successor's name, and then the delete of the deposed object would remove the successor.
func (d *Document) PutBack() {
	successors := d.current()
	for _, r := range d.resources {
		kept := r.instances[:0]
		for _, i := range r.instances {
			if key, isAside := strings.CutPrefix(i.text("index_key"), asidePrefix); isAside {
				key, wasDeleted := strings.CutSuffix(key, deletedSuffix)
				i["index_key"] = json.RawMessage(cmp.Or(key, "null")) // an older runner leaves the key null out
				if i["deposed"] == nil && successors[r.addressOf(i)] != nil {
					if wasDeleted {
						continue
					}
					i["deposed"] = encode(NewUUID()[:8])
				}
			}
			kept = append(kept, i)
		}
		r.instances = kept
	}
}

// HasAside reports whether the state has an object that is set aside.
func (f File) HasAside() bool {
	for at := range f.Instances {
		if strings.Contains(at, `["`+asidePrefix) {
			return true
		}
	}
	return false
}
