package tfstate

import "encoding/json"

// DropEmptyIdentities removes the resource identity from each object at these addresses whose identity has only nulls,
// and reports whether it has removed any. Terraform saves such an identity for some creates that end before the
// provider has read the object. The provider then refuses every refresh, because the identity has changed.
func (d *Document) DropEmptyIdentities(addresses map[string]bool) (dropped bool) {
	for at, i := range d.current() {
		if addresses[at] && hasOnlyNulls(i["identity"]) {
			delete(i, "identity")
			dropped = true
		}
	}
	return dropped
}

func hasOnlyNulls(object json.RawMessage) bool {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(object, &members) // what is not a JSON object leaves members empty
	for _, member := range members {
		if string(member) != "null" {
			return false
		}
	}
	return len(members) > 0
}
