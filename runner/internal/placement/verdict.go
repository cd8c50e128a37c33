package placement

import (
	"fmt"
	"maps"
	"slices"
)

// MinLost is how many objects of a provider configuration have to be lost, before that alone is a reason for suspicion.
const MinLost = 3

// Suspicion says why a run seems to be in the wrong place. It is zero if the run may go on.
type Suspicion struct {
	Why     string   // a clause that names both places, if they are known
	Objects []string // the addresses of the objects that may be elsewhere
}

// Count returns how many objects may be elsewhere. It is 0 only if there is no suspicion.
func (s Suspicion) Count() int {
	if s.Why == "" {
		return 0
	}
	return max(len(s.Objects), 1)
}

// Facts is what [Judge] goes by.
type Facts struct {
	// Recorded has the places of the last apply, and Seen those of this run's plan.
	Recorded, Seen Places
	Objects        []Object
	// CountsLosses is true if the loss of all objects is a reason for suspicion, unless the run is known to be in the recorded
	// place. It must be false for an ordinary apply, whose job it is to repair a stack that somebody has wiped.
	CountsLosses bool
}

// Judge gives the verdict on a plan. Each provider configuration is judged by its own objects.
func Judge(f Facts) (s Suspicion) {
	for _, c := range byConfiguration(f.Objects) {
		own := f.judge(c)
		if s.Why == "" {
			s.Why = own.Why
		}
		s.Objects = append(s.Objects, own.Objects...)
	}
	return s
}

func (f Facts) judge(c configuration) Suspicion {
	if c.isProven() || c.isHosted() {
		return Suspicion{}
	}
	lost := c.addresses(Object.isLost)
	misses := fmt.Sprintf("the provider %s misses %d of its %d objects", c.provider(), len(lost), len(c))
	for _, m := range f.Recorded.moves(f.Seen, kindsOf(c.provider())) {
		if len(lost) > 0 {
			return Suspicion{m.String() + " in the last apply, and " + misses, lost}
		}
		// These providers find an object where its stored ID says, and would create the next one in the new place.
		if left := c.addresses(func(o Object) bool { return o.isIn(m.gone) }); len(left) > 0 && isInIDs(m.kind) {
			return Suspicion{m.String() + " in the last apply, and the state has objects there", left}
		}
	}
	if f.CountsLosses && len(lost) == len(c) && len(lost) >= MinLost && !f.Recorded.areAllIn(f.Seen, c.provider()) {
		return Suspicion{misses + ", and nothing shows that it works where the last apply did", lost}
	}
	return Suspicion{}
}

// JudgeReleases gives the verdict on the Helm releases of a plan. Each cluster of a team often has a release of the same
// name, which a refresh takes for the stored one. The argument installing has the addresses of those that an interrupted
// apply may itself have installed again.
func JudgeReleases(f Facts, installing []string) (s Suspicion) {
	isOther := func(o Object) bool { return o.isOtherRelease() && !slices.Contains(installing, o.Address) }
	for _, c := range byConfiguration(f.Objects) {
		if others := c.addresses(isOther); len(others) > 0 && !c.isProven() && !c.isHosted() && !f.provesCluster() {
			s.Why = "Helm has found a release of the same name that was installed at another time, and nothing shows that it works where the last apply did"
			s.Objects = append(s.Objects, others...)
		}
	}
	return s
}

// provesCluster reports whether the provider kubernetes is known to work where it did. Helm's log names no place, and a
// root module usually gives both providers one login.
func (f Facts) provesCluster() bool {
	hasUID := func(o Object) bool { return providerOf(o.Address) == "kubernetes" && o.provesCluster() }
	return slices.ContainsFunc(f.Objects, hasUID) || f.Recorded.areAllIn(f.Seen, "kubernetes")
}

// isInIDs reports whether a kind of place is that of the login, and objects name it. Google's log names only the
// projects of the objects themselves.
func isInIDs(kind string) bool { return kind != Project && kind != Server }

// Applied is what the events of an apply show, whose plan nobody could judge before it was carried out.
type Applied struct {
	Recorded, Seen Places
	// Read has the addresses of the real objects that it has refreshed. The value is true if the object was missing, or
	// has changed.
	Read map[string]bool
}

// JudgeApplied gives the verdict on such an apply. The UIDs from before it are gone, so any change may be another UID.
func JudgeApplied(a Applied) Suspicion {
	for _, m := range a.Recorded.moves(a.Seen, kinds) {
		objects := slices.DeleteFunc(slices.Sorted(maps.Keys(a.Read)), func(at string) bool {
			return !slices.Contains(kindsOf(providerOf(at)), m.kind) || !a.Read[at] && !isInIDs(m.kind)
		})
		if len(objects) > 0 {
			return Suspicion{m.String() + " in the last apply", objects}
		}
	}
	return Suspicion{}
}

// Create is a create that an earlier run has not finished, and on which a recovery is about to decide.
type Create struct {
	Address string
	// Places are those of the earlier run.
	Places Places
	// Settings has the resources from which its provider is configured.
	Settings []string
	// IsProven is true if the recovery has found an object whose identifier occurs in no other place.
	IsProven bool
}

// IsUnseen reports whether it is known where the create was made, but not where its provider works now.
func (c Create) IsUnseen(seen Places) bool {
	return c.Places.hasUnseen(seen, providerOf(c.Address))
}

// JudgeCreates gives the verdict on a recovery. In the wrong place, a recovery would conclude that a create has made
// nothing, or would import somebody else's object. The argument objects may be nil, which only leads to more suspicion.
func JudgeCreates(creates []Create, seen Places, objects []Object) (s Suspicion) {
	proven := len(slices.DeleteFunc(byConfiguration(objects), func(c configuration) bool { return c.provider() != "kubernetes" || !c.isProven() }))
	if slices.ContainsFunc(creates, func(c Create) bool { return c.IsProven && providerOf(c.Address) == "kubernetes" }) {
		proven = max(proven, 1)
	}
	for _, c := range creates {
		provider := providerOf(c.Address)
		moves := c.Places.moves(seen, kindsOf(provider))
		// Nothing says which of several clusters the create was in, so each needs its proof.
		hasOnlyNewAddress := provider == "kubernetes" && proven >= len(c.Places[Server])
		isHosted := slices.ContainsFunc(c.Settings, func(at string) bool { return isHost(at, provider) })
		if len(moves) > 0 && !c.IsProven && !hasOnlyNewAddress && !isHosted {
			s = Suspicion{moves[0].String() + " in the interrupted run", append(s.Objects, c.Address)}
		}
	}
	return s
}
