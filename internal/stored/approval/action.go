package approval

import "slices"

// Action is a Terraform action that the change of a resource has triggered.
type Action struct {
	Action   string `json:"action"`
	Resource string `json:"resource"`
	Event    string `json:"event"` // such as AfterUpdate
}

// AddActions puts those on record that are not there yet.
func (r *Ledger) AddActions(actions []Action) {
	for _, a := range actions {
		if !slices.Contains(r.Actions, a) {
			r.Actions = append(r.Actions, a)
		}
	}
}

// DropActions takes actions off the record.
func (r *Ledger) DropActions(actions []Action) {
	r.Actions = slices.DeleteFunc(r.Actions, func(a Action) bool { return slices.Contains(actions, a) })
}
