package inventory

import (
	"cmp"
	"context"
	"slices"

	"github.com/agext/levenshtein"

	"github.com/captf/captf-runner/runner/naming"
)

// Similar returns the objects in the namespace whose names are similar to o's, best match first. It
// only serves advice, so if they cannot be read, it returns none.
func (n Namespace) Similar(ctx context.Context, o naming.Object) []string {
	all, err := n.List(ctx)
	if err != nil {
		return nil
	}
	plainName := PlainNames(append(Objects(all), o))
	var names []string
	plain := map[string]string{}
	for _, e := range all {
		if e.Exact() && e.Suffix != naming.Suffix(o) {
			names = append(names, Name(e.Object))
			plain[Name(e.Object)] = plainName(e.Object)
		}
	}
	var similar []string
	for _, name := range nearest(Name(o), names) {
		similar = append(similar, plain[name])
	}
	return similar
}

// PlainName is [PlainNames] for one object. It is the full name if the object cannot be found in a list.
func (n Namespace) PlainName(ctx context.Context, o naming.Object) string {
	all, err := n.List(ctx)
	if err != nil || !slices.ContainsFunc(all, func(e *Entry) bool { return e.belongsTo(o) }) {
		return Name(o)
	}
	return PlainNames(Objects(all))(o)
}

// maxSimilar is how many names are suggested.
const maxSimilar = 3

// nearest returns the names that differ from name in at most a third of its characters.
func nearest(name string, all []string) []string {
	distance := func(other string) int { return levenshtein.Distance(name, other, nil) }
	near := slices.DeleteFunc(slices.Clone(all), func(other string) bool { return distance(other) > max(2, len(name)/3) })
	slices.SortStableFunc(near, func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
	return near[:min(len(near), maxSimilar)]
}
