package result

import (
	"cmp"
	"slices"
	"sort"
)

// ChangeList lists everything that a step is about to change. A result has no room for it, so the
// run stores it elsewhere before the first change. If the run is killed, whatever it changed
// without reporting it is in this list.
type ChangeList struct {
	Version int    `json:"version"`
	Op      string `json:"op"`
	Step    string `json:"step"`
	// Count is the number of planned changes. Resources lacks the last Omitted of them, which did
	// not fit.
	Count   int `json:"count"`
	Omitted int `json:"omitted,omitempty"`
	// Resources is sorted by address.
	Resources []Change `json:"resources"`
	// Root is set for an apply, unless its runner is an older one.
	Root *RootFacts `json:"root,omitempty"`
}

// RootFacts repeats the fields of a [Result] that are needed to run the same root module again, in case the result is
// lost.
type RootFacts struct {
	Commit    string            `json:"commit,omitempty"`
	Ephemeral []string          `json:"ephemeral,omitempty"`
	Providers map[string]string `json:"providers,omitempty"`
	Modules   string            `json:"modules,omitempty"`
}

// Encode returns the list as JSON with as many resources as fit into limit bytes. It sets Version,
// Count and Omitted in the document; l itself does not change.
func (l ChangeList) Encode(limit int) []byte {
	all := slices.SortedFunc(slices.Values(l.Resources), func(a, b Change) int { return cmp.Compare(a.Address, b.Address) })
	l.Version, l.Count = Version, len(all)
	first := func(n int) []byte {
		l.Omitted, l.Resources = len(all)-n, list(all[:n])
		return marshal(l)
	}
	tooMany := sort.Search(len(all)+1, func(n int) bool { return len(first(n)) > limit })
	return first(max(tooMany-1, 0))
}
