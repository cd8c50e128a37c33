package tfstate

import (
	"cmp"
	"encoding/json"
	"strings"
)

// asidePrefix starts the instance key that [Document.SetAside] gives an object. The original key follows as JSON, so
// that even a later run can put the object back.
const asidePrefix = "captf-replaced:"

// deletedSuffix ends the key of an object that is set aside, if its replacement deletes the old object before it
// creates the new one. It is a space, so that an older runner still finds valid JSON in the key, and can put the object
// back.
const deletedSuffix = " "

// SetAside moves the objects at these addresses to instance keys that no configuration has, so that their replacements
// can be imported at the original addresses. Deposing them would not do, since a deposed object still blocks an import.
// The set deleted has the addresses whose replacement deletes the old object first, or forgets it.
// [Document.PutBack] undoes the move.
func (d *Document) SetAside(addresses, deleted map[string]bool) {
	for _, r := range d.resources {
		for _, i := range r.instances {
			at, key := r.addressOf(i), asidePrefix+cmp.Or(string(i["index_key"]), "null")
			switch {
			case deleted[at] && i["deposed"] == nil:
				i["index_key"] = encode(key + deletedSuffix)
			case addresses[at]:
				i["index_key"] = encode(key)
			}
		}
	}
}

// PutBack restores the keys of all objects that [Document.SetAside] has moved. If an object's replacement has been
// imported meanwhile, the old object is deposed, so that an apply deletes it only once the replacement is complete.
//
// If the replacement deletes first, the old object is removed from the state instead. It may have the same name as the
// new object, and then deleting the deposed object would delete the new one.
func (d *Document) PutBack() {
	successors := d.current()
	for _, r := range d.resources {
		kept := r.instances[:0]
		for _, i := range r.instances {
			if key, isAside := strings.CutPrefix(i.text("index_key"), asidePrefix); isAside {
				key, wasDeleted := strings.CutSuffix(key, deletedSuffix)
				// for an instance without a key, an older runner wrote nothing instead of null
				i["index_key"] = json.RawMessage(cmp.Or(key, "null"))
				if i["deposed"] == nil && successors[r.addressOf(i)] != nil {
					if wasDeleted {
						continue
					}
					i["deposed"] = encode(NewUUID()[:8])
					i["create_before_destroy"] = encode(true)
				}
			}
			kept = append(kept, i)
		}
		r.instances = kept
	}
}

// HasAside reports whether the state has an object that [Document.SetAside] has moved and that was not put back.
func (f File) HasAside() bool {
	for at := range f.Instances {
		if strings.Contains(at, `["`+asidePrefix) {
			return true
		}
	}
	return false
}
