package recovery

import (
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
)

// useParent handles the create of a resource that only takes over an object which came with its parent, such as the
// default security group of a VPC (see [provider.BuiltIn]). It reports whether that makes a search needless.
// madeEarlier reports whether an earlier run of the same apply has made the object at an address.
//
// Repeating such a create makes no second object, but it removes all rules that the root module lacks. So it is
// repeated only if the parent is new, and can hardly have rules from somebody else.
func (a *attempt) useParent(stored []object.Stored, madeEarlier func(at string) bool) bool {
	builtIn, listed := provider.BuiltInOf(a.kind())
	i := slices.IndexFunc(stored, func(s object.Stored) bool {
		return listed && address.Type(s.Address) == builtIn.Parent && builtIn.ComesWith(a.planned.After, s.Attributes)
	})
	if i < 0 {
		return false
	}
	parent := stored[i]
	isNew := a.made[parent.Address] == parent.Attributes.ID() || madeEarlier(parent.Address)
	hasProvisioners := a.planned.Provisioned || a.entry.Provisioning
	switch {
	case a.inFlight() && isNew && !hasProvisioners:
		a.end(madeAgain)
	case !a.inFlight() && builtIn.ImportsByParent:
		id := provider.WithPlace(a.kind(), parent.Attributes.ID(), a.planned.Arguments())
		a.useSearch(search.Answer{Candidates: []search.Candidate{{ImportID: id}}}, stored)
	default:
		return false
	}
	return true
}
