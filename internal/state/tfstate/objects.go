package tfstate

import (
	"cmp"
	"encoding/json"
	"slices"
)

// Object is an object in a state, or what a data source has read.
type Object struct {
	Address    string
	Deposed    string // the key that tells it from the current object at its address
	Data       bool
	Attributes json.RawMessage
	// ProviderInstance is the address of its provider, with the key. Only a provider with for_each has one.
	ProviderInstance string

	format string // its provider's address, and the versions of its schema and of its identity's
}

// Objects returns all that a state has, deposed ones included.
func Objects(state []byte) (all []Object, err error) {
	d, err := Edit(state)
	if err != nil {
		return nil, err
	}
	for _, r := range d.resources {
		for _, i := range r.instances {
			all = append(all, Object{
				Address: r.addressOf(i), Deposed: i.text("deposed"), Data: r.mode == "data", Attributes: i["attributes"], ProviderInstance: i.text("provider"),
				format: r.fields.text("provider") + i.text("provider") + string(i["schema_version"]) + "/" + cmp.Or(string(i["identity_schema_version"]), "0"),
			})
		}
	}
	return all, nil
}

// ChangesFormat reports whether an object of the stored state has another provider address or schema version in the next
// one. The provider or runtime that wrote the stored state may fail on that. It is false if a state cannot be read.
func ChangesFormat(stored, next []byte) bool {
	old, _ := Objects(stored)
	objects, _ := Objects(next)
	formats := map[string]string{}
	for _, o := range old {
		formats[o.Address+o.Deposed] = o.format
	}
	return slices.ContainsFunc(objects, func(o Object) bool { return cmp.Or(formats[o.Address+o.Deposed], o.format) != o.format })
}
