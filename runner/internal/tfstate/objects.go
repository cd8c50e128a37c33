package tfstate

import "encoding/json"

// Attributes calls visit with the address and the attributes of each object in a state, deposed ones
// included, and with what each data source has read.
func Attributes(state []byte, visit func(address string, attributes json.RawMessage)) error {
	d, err := Edit(state)
	if err != nil {
		return err
	}
	for _, r := range d.resources {
		kind := r.fields.text("type")
		if r.mode == "data" {
			kind = "data." + kind
		}
		for _, i := range r.instances {
			visit(resourceAddress(r.fields.text("module"), kind, r.fields.text("name"))+indexKey(i["index_key"]), i["attributes"])
		}
	}
	return nil
}
