// Package object tells whether a real object is the one that a plan describes. An equal ID does not prove that: a table
// of the same name can exist in every region.
//
// The package also mends an imported object, which means that it gives the object's state the values that its create
// would have saved. See [Change.Mend]. "The root" is the root module with the modules that it calls, and a place is an
// argument that says where an object is, such as its region.
//
// The rules go by the names of arguments, because a schema does not say which arguments identify an object. Package
// provider has the exceptions. This package does no I/O.
package object

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/text/jsonscan"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// Attributes has the strings, numbers and booleans of an object as text, by their path, such as
// tags.Name or metadata.0.name. It leaves out what is null or empty, since providers use both for
// "not set".
type Attributes map[string]string

// UnmarshalJSON reads the attributes from a state, a plan or a listing.
func (a *Attributes) UnmarshalJSON(data []byte) error {
	*a = Attributes{}
	return a.add("", jsonscan.Of(data))
}

func (a Attributes) add(path string, s *jsonscan.Scanner) error {
	below := func(step string) error { return a.add(strings.TrimPrefix(path+"."+step, "."), s) }
	switch s.Peek() {
	case '{':
		return s.Object(func(key []byte) error { return below(string(key)) })
	case '[':
		i := -1
		return s.Array(func() error { i++; return below(strconv.Itoa(i)) })
	case '"', 'n':
		var text string
		err := s.Decode(&text)
		if text != "" {
			a[path] = text
		}
		return err
	}
	text, err := s.Text()
	a[path] = string(text)
	return err
}

// ID returns what a runtime reports as the ID of the object.
func (a Attributes) ID() string { return cmp.Or(a["id"], a["name"]) }

// printedTime is how Go prints a time, which the oci provider stores.
const printedTime = "2006-01-02 15:04:05 -0700 MST"

// Created returns when the object was made, or zero if it does not say.
func (a Attributes) Created() time.Time {
	for _, name := range append([]string{"launch_time", "time_created"}, provider.CreationTimes...) {
		for _, layout := range []string{time.RFC3339, printedTime} {
			if t, err := time.Parse(layout, a[name]); err == nil {
				return t
			}
		}
	}
	return provider.FirstDeployed(a)
}

// Same reports whether a and b are the same object of this resource type. They have to have the same ID, and must not
// differ in a place, such as the region, or in a globally unique attribute, such as the ARN.
func Same(kind string, a, b Attributes) bool {
	if a.ID() == "" || a.ID() != b.ID() {
		return false
	}
	p := provider.Of(kind)
	for path, value := range a {
		if (p.IsPlace(path) || p.IsKey(path)) && b[path] != "" && b[path] != value {
			return false
		}
	}
	return true
}

// Elements returns the non-empty elements of the list at a path, in order. The paths in each element are relative to
// it, so an element that is a plain value has the path "".
func (a Attributes) Elements(list string) (elements []Attributes) {
	byIndex := map[int]Attributes{}
	for path, value := range a {
		rest, inList := strings.CutPrefix(path, list+".")
		step, inner, _ := strings.Cut(rest, ".")
		if i, err := strconv.Atoi(step); inList && err == nil {
			if byIndex[i] == nil {
				byIndex[i] = Attributes{}
			}
			byIndex[i][inner] = value
		}
	}
	for _, i := range slices.Sorted(maps.Keys(byIndex)) {
		elements = append(elements, byIndex[i])
	}
	return elements
}

// remove deletes the value at a path, or all the values of a block.
func (a Attributes) remove(path string) {
	maps.DeleteFunc(a, func(inner, _ string) bool { return within(inner, path) })
}

// isSet reports whether an argument has a value other than a zero.
func (a Attributes) isSet(name string) bool {
	return a.hasAny(name) && a[name] != "0" && a[name] != "false"
}

// below returns the attributes at or below the path outer, with outer cut from the start of each path.
func (a Attributes) below(outer string) Attributes {
	values := Attributes{}
	for path, value := range a {
		if within(path, outer) {
			values[strings.TrimPrefix(path, outer)] = value
		}
	}
	return values
}

// outermostMissing returns the shortest prefix of a path at or below which the attributes have no value. It returns the
// path itself if no shorter prefix qualifies.
func (a Attributes) outermostMissing(path string) string {
	for i, c := range path {
		if c == '.' && !a.hasAny(path[:i]) {
			return path[:i]
		}
	}
	return path
}

// within reports whether path equals outer or lies below it, as tags.Name lies below tags.
func within(path, outer string) bool { return path == outer || strings.HasPrefix(path, outer+".") }

// argument returns the first step of a path.
func argument(path string) string {
	name, _, _ := strings.Cut(path, ".")
	return name
}

// ArgumentsThatDiffer returns the top-level attributes in which two objects differ.
func (a Attributes) ArgumentsThatDiffer(other Attributes) (names []string) {
	for _, one := range []Attributes{a, other} {
		for path := range one {
			if a[path] != other[path] && !slices.Contains(names, argument(path)) {
				names = append(names, argument(path))
			}
		}
	}
	return names
}
