package object

import (
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/lazyregexp"
)

// Traits are the values by which objects of one type can be told apart.
type Traits map[trait]bool

// trait is a value, with its path but without indexes, because the order of a set may vary.
type trait struct{ path, value string }

var listIndex = lazyregexp.New(`\.\d+\b`)

// Traits leaves out false and 0, because a half-made object has those whatever was planned.
func (a Attributes) Traits() Traits {
	traits := Traits{}
	for path, value := range a {
		if value != "false" && value != "0" {
			traits[trait{listIndex().ReplaceAllString(path, ""), value}] = true
		}
	}
	return traits
}

// Shared returns how many traits both have.
func (t Traits) Shared(other Traits) (n int) {
	for one := range t {
		if other[one] {
			n++
		}
	}
	return n
}

// Interchangeable reports whether two planned creates ask for the same, so that either can have the object
// of the other.
func Interchangeable(a, b Change) bool {
	sameUnknown := slices.Equal(slices.Sorted(slices.Values(a.Unknown)), slices.Sorted(slices.Values(b.Unknown)))
	return a.Type == b.Type && maps.Equal(a.After, b.After) && sameUnknown
}
