package provenance

import "slices"

// A partial apply is one that has failed, was killed or had targets. It does not replace the record of the last complete
// apply, but it may have created resources, which the next apply must not delete by accident either.

// lacksPartial returns what the inputs lack of those of a partial apply, which is f.Last, or "".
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

// After returns s with what must not be forgotten of the partial applies, whose records this apply may replace. An apply
// with targets does not look at all resources, so it also passes on what it lacks itself.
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
