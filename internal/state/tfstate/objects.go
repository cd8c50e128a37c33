package tfstate

import "encoding/json"

// Object is an object in a state, or what a data source has read.
type Object struct {
	Address    string
	Deposed    string // the key that tells it from the current object at its address
	Data       bool
	Attributes json.RawMessage
	// ProviderInstance is the address of its provider, with the key. Only a provider with for_each has one.
	ProviderInstance string
}

// Objects returns all that a state has, deposed ones included.
func Objects(state []byte) (all []Object, err error) {
	d, err := Edit(state)
	if err != nil {
		return nil, err
	}
	for _, r := range d.resources {
		for _, i := range r.instances {
			all = append(all, Object{Address: r.addressOf(i), Deposed: i.text("deposed"), Data: r.mode == "data", Attributes: i["attributes"], ProviderInstance: i.text("provider")})
		}
	}
	return all, nil
}
