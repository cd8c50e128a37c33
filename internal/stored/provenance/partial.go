package provenance

import "slices"

// A partial apply is one that has failed, was killed or had targets. It does not replace the record of the last complete
// apply, but it may have created resources, which the next apply must not delete by accident either.

// lacksPartial describes what this apply's inputs lack, compared with those of the partial apply f.Last. It returns ""
// if they lack nothing.
func (f Facts) lacksPartial() string {
	if missed := f.missedVariables(); missed != "" {
		return missed
	}
	if f.Standing == Stale {
		return f.Last.Trunk.lacked()
	}
	if f.Now.Commit != f.Last.Commit { // a commit that reverts a failed one may take its variable file away
		return ""
	}
	return f.compareFiles().Differs
}

// After returns s with the facts of the partial applies that later applies still need, since this apply may replace
// their records. An apply with targets does not look at all resources, so it also passes on the trunk commit and the
// typed variables that it lacks itself.
func (s Source) After(partial []Facts, isTargeted bool) Source {
	for _, f := range partial {
		theirs := f.Last.Trunk
		isNewer := s.Trunk.Commit == "" || theirs.descendsFrom(s.Trunk.Commit)
		hasTheirs := f.Standing == Current || f.Standing == Hidden
		if isNewer && (hasTheirs || isTargeted) || f.Standing == Stale && isTargeted {
			s.Trunk = theirs
		}
		if isTargeted {
			s.Typed = slices.Concat(s.Typed, f.missed())
		}
	}
	return s
}
