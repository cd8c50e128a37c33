package tfstate

import "encoding/json"

// DropEmptyIdentities removes from the objects at these addresses a resource identity that has only nulls, and reports
// whether there was one. Terraform saves that for some creates that end before their provider has read the object, and
// the provider then refuses every refresh, because the identity has changed.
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
	_ = json.Unmarshal(object, &members) // anything else has no members
	for _, member := range members {
		if string(member) != "null" {
			return false
		}
	}
	return len(members) > 0
}
