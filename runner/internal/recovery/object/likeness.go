package object

import (
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// Traits are the values by which objects of one type can be told apart.
type Traits map[trait]bool

// trait is a value, with its path but without indexes, because the order of a set may vary.
type trait struct{ path, value string }

var listIndex = lazyregexp.New(`\.\d+\b`)

// Traits returns the object's values as traits. It leaves out false and 0, because a partly created object has those
// values whatever was planned.
func (a Attributes) Traits() Traits {
	traits := Traits{}
	for path, value := range a {
		if value != "false" && value != "0" {
			traits[trait{listIndex().ReplaceAllString(path, ""), value}] = true
		}
	}
	return traits
}

// Traits returns the traits of the planned values, except for the values that an import cannot read.
func (c Change) Traits() Traits {
	readable := maps.Clone(c.After)
	for _, path := range provider.NeverReturned(c.Type) {
		readable.remove(path)
	}
	return readable.Traits()
}

// Shared returns the traits that both sets have.
func (t Traits) Shared(other Traits) Traits {
	shared := maps.Clone(t)
	maps.DeleteFunc(shared, func(one trait, _ bool) bool { return !other[one] })
	return shared
}

// LeavesOpen returns the traits in t at whose paths this create has an unknown value, so that its object may have any
// value there.
func (c Change) LeavesOpen(t Traits) Traits {
	open := Traits{}
	for _, unknown := range c.Unknown {
		unknown = listIndex().ReplaceAllString(unknown, "")
		for one := range t {
			if within(one.path, unknown) {
				open[one] = true
			}
		}
	}
	return open
}

// Interchangeable reports whether two planned creates have the same type and values, so that it does not matter which
// of the two objects each resource gets.
func Interchangeable(a, b Change) bool {
	sameUnknown := slices.Equal(slices.Sorted(slices.Values(a.Unknown)), slices.Sorted(slices.Values(b.Unknown)))
	return a.Type == b.Type && maps.Equal(a.After, b.After) && sameUnknown
}
