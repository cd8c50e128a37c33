package inventory

import (
	"cmp"
	"context"
	"slices"

	"github.com/agext/levenshtein"

	"github.com/captf/captf-runner/runner/naming"
)

// Similar returns the names of the stacks in the namespace that are similar to the name of o, best match first. They
// are only for a "did you mean", so it returns none if the list fails.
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
	for _, name := range Nearest(Name(o), names) {
		similar = append(similar, plain[name])
	}
	return similar
}

// PlainName returns the name by which a person knows the stack o, as [PlainNames] chooses it. It returns the full name,
// with the kind, if the list fails or lacks the stack.
func (n Namespace) PlainName(ctx context.Context, o naming.Object) string {
	all, err := n.List(ctx)
	if err != nil || !slices.ContainsFunc(all, func(e *Entry) bool { return e.belongsTo(o) }) {
		return Name(o)
	}
	return PlainNames(Objects(all))(o)
}

// maxSimilar is how many names are suggested.
const maxSimilar = 3

// Nearest returns up to maxSimilar of the names in the list all, closest to name first. It takes only names within an
// edit distance of 2, or of a third of the length of name if that is more.
func Nearest(name string, all []string) []string {
	distance := func(other string) int { return levenshtein.Distance(name, other, nil) }
	near := slices.DeleteFunc(slices.Clone(all), func(other string) bool { return distance(other) > max(2, len(name)/3) })
	slices.SortStableFunc(near, func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
	return near[:min(len(near), maxSimilar)]
}
