package approval

import "slices"

// Action is a Terraform action that the change of a resource has triggered.
type Action struct {
	Action   string `json:"action"`
	Resource string `json:"resource"`
	Event    string `json:"event"` // the event that triggers the action, such as AfterUpdate
}

// AddActions adds actions to [Ledger.Actions], skipping the ones that are there already.
func (r *Ledger) AddActions(actions []Action) {
	for _, a := range actions {
		if !slices.Contains(r.Actions, a) {
			r.Actions = append(r.Actions, a)
		}
	}
}

// DropActions removes actions from [Ledger.Actions].
func (r *Ledger) DropActions(actions []Action) {
	r.Actions = slices.DeleteFunc(r.Actions, func(a Action) bool { return slices.Contains(actions, a) })
}
