package tfstate

import (
	"cmp"
	"encoding/json"
	"strings"
)

// asidePrefix starts the key of an object that is set aside. Its own key follows as JSON, so that a later
// run can put the object back.
const asidePrefix = "captf-replaced:"

// SetAside gives the objects at these addresses keys that no configuration has, to make room for the import
// of their successors. A deposed object would still be in the way.
func (d *Document) SetAside(addresses map[string]bool) {
	for _, r := range d.resources {
		for _, i := range r.instances {
			if addresses[r.addressOf(i)] {
				i["index_key"] = encode(asidePrefix + string(i["index_key"]))
				i["create_before_destroy"] = encode(true)
			}
		}
	}
}

// PutBack gives all such objects their keys again. One whose successor has been imported is deposed, so that
// an apply deletes it only once the successor is complete.
func (d *Document) PutBack() {
	successors := d.current()
	for _, r := range d.resources {
		for _, i := range r.instances {
			key, isAside := strings.CutPrefix(i.text("index_key"), asidePrefix)
			if !isAside {
				continue
			}
			i["index_key"] = json.RawMessage(cmp.Or(key, "null"))
			if i["deposed"] == nil && successors[r.addressOf(i)] != nil {
				i["deposed"] = encode(NewUUID()[:8])
			}
		}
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
