package recovery

import (
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// findParent looks in the state for the object to which a planned object is attached, such as the instance of a group
// membership (see [provider.ParentOf]).
//
// If the killed run has made that parent, the attached object counts as the killed run's too. In a run that the
// controller CAPTF has started, any parent in the state is enough, because only a machine's own module attaches that
// machine to anything.
func (r *Recovery) findParent(a *attempt, stored []object.Stored) {
	kind, id := provider.ParentOf(a.kind(), a.planned.After)
	for _, s := range stored {
		isIt := s.Attributes.ID() == id || (a.kind() == provider.SecretVersion && s.Attributes["name"] == id)
		if id != "" && address.Type(s.Address) == kind && isIt {
			a.storedParent = s.Address
			a.trustsParent = r.IsOwnObject != nil || a.made[s.Address] == id
		}
	}
}

func (a *attempt) isProvenByParent() bool {
	return provider.IsAttachment(a.kind()) && a.trustsParent && a.derived() && !a.entry.Failed
}

// deletesParent reports whether this run is a destroy that deletes the attempt's parent. That removes the attached
// object too, whether the state has it or not.
func (r *Recovery) deletesParent(a *attempt) bool {
	targets := r.Steps.Args.Targets
	isTarget := slices.Contains(targets, a.storedParent) || slices.Contains(targets, address.WithoutKeys(a.storedParent))
	return r.Destroys && a.storedParent != "" && (len(targets) == 0 || isTarget)
}
