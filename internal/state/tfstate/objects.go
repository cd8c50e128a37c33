package tfstate

import (
	"cmp"
	"encoding/json"
	"slices"
)

// Object is an object in a state, or what a data source has read.
type Object struct {
	Address    string
	Type       string
	Deposed    string // the deposed key; empty for the current object at the address
	Data       bool
	Attributes json.RawMessage
	// ProviderInstance is the address of the object's provider, with the instance key. It is set only if the provider
	// has for_each.
	ProviderInstance string
	// Provider is the address of the object's provider configuration, with or without an instance key.
	Provider string

	dependencies, sensitive json.RawMessage

	// The provider's address, the schema version and the identity schema version, joined for [ChangesFormat] to
	// compare.
	format      string
	hasIdentity bool
}

// Dependencies returns the addresses of the resources that the object depends on, directly or through others.
func (o Object) Dependencies() (addresses []string) {
	_ = json.Unmarshal(o.dependencies, &addresses) // it may have none
	return addresses
}

// Objects returns all objects and data sources of a state, deposed objects included.
func Objects(state []byte) (all []Object, err error) {
	d, err := Edit(state)
	if err != nil {
		return nil, err
	}
	for _, r := range d.resources {
		for _, i := range r.instances {
			all = append(all, Object{
				Address: r.addressOf(i), Deposed: i.text("deposed"), Data: r.mode == "data", Attributes: i["attributes"], ProviderInstance: i.text("provider"),
				Provider: r.providerOf(i), dependencies: i["dependencies"],
				Type: r.fields.text("type"), sensitive: i["sensitive_attributes"],
				format:      r.fields.text("provider") + i.text("provider") + string(i["schema_version"]) + "/" + cmp.Or(string(i["identity_schema_version"]), "0"),
				hasIdentity: cmp.Or(string(i["identity"]), "null") != "null",
			})
		}
	}
	return all, nil
}

// ChangesFormat compares the stored state with the next one, and reports whether any object has another provider
// address or schema version in the next state, or has gained an identity. If so, the provider or Terraform version that
// wrote the stored state may be unable to read the next one. It returns false if either state cannot be read.
func ChangesFormat(stored, next []byte) bool {
	old, _ := Objects(stored)
	objects, _ := Objects(next)
	byKey := map[string]Object{}
	for _, o := range old {
		byKey[o.Address+o.Deposed] = o
	}
	return slices.ContainsFunc(objects, func(o Object) bool {
		before, isStored := byKey[o.Address+o.Deposed]
		return isStored && (before.format != o.format || (o.hasIdentity && !before.hasIdentity))
	})
}
