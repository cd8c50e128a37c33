package remainder

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"
)

// value is a JSON value as encoding/json decodes it, in which any part may be [unknown].
type value = any

type (
	object = map[string]value
	list   = []value
)

// unknown stands for a value that a plan does not know.
type unknown struct {
	scalar bool // it is neither a list nor an object
}

// planned returns the value after a change.
func planned(c *tfjson.Change) value { return withUnknowns(c.After, c.AfterUnknown) }

// withUnknowns returns a copy of v that is unknown wherever the mask is true.
func withUnknowns(v, mask value) value {
	switch mask := mask.(type) {
	case bool:
		if mask {
			return unknown{}
		}
	case object:
		members, isObject := v.(object)
		if !isObject {
			return v
		}
		members = maps.Clone(members)
		for name := range mask {
			members[name] = withUnknowns(members[name], mask[name])
		}
		return members
	case list:
		elements, isList := v.(list)
		if !isList {
			return v
		}
		elements = slices.Clone(elements)
		for i := range min(len(mask), len(elements)) {
			elements[i] = withUnknowns(elements[i], mask[i])
		}
		return elements
	}
	return v
}

func hasUnknown(v value) bool {
	switch v := v.(type) {
	case unknown:
		return true
	case list:
		return slices.ContainsFunc(v, hasUnknown)
	case object:
		for _, member := range v {
			if hasUnknown(member) {
				return true
			}
		}
	}
	return false
}

// attributes returns nil unless v is an object.
func attributes(v value) object {
	members, _ := v.(object)
	return members
}

// block returns the members of an object, or of the only object in a list, which is how a plan shows a nested block.
func block(v value) object {
	elements, _ := v.(list)
	if len(elements) == 1 {
		return attributes(elements[0])
	}
	return attributes(v)
}

// namesIn returns the sorted names that either object has.
func namesIn(one, other object) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(one)), maps.Keys(other))
	slices.Sort(names)
	return slices.Compact(names)
}

// withoutEmpty returns v with null in place of each zero value. Many providers plan null for an argument that is
// not set, and report "", false, 0 or an empty collection once the object exists.
func withoutEmpty(v value) value {
	switch v := v.(type) {
	case object:
		members := object{}
		for name, member := range v {
			kept := withoutEmpty(member)
			if kept != nil {
				members[name] = kept
			}
		}
		if len(members) == 0 {
			return nil
		}
		return members
	case list:
		if len(v) == 0 {
			return nil
		}
		elements := make(list, len(v))
		for i, element := range v {
			elements[i] = withoutEmpty(element)
		}
		return elements
	}
	if v == "" || v == false || v == json.Number("0") || v == 0.0 { // the state in a plan has floats
		return nil
	}
	return v
}

// flattened returns the known strings, numbers and booleans in v as text, by their path, such as metadata.0.name.
func flattened(v value) map[string]string {
	all := map[string]string{}
	var add func(path string, v value)
	add = func(path string, v value) {
		switch v := v.(type) {
		case object:
			for name, member := range v {
				add(path+"."+name, member)
			}
		case list:
			for i, element := range v {
				add(path+"."+strconv.Itoa(i), element)
			}
		case string, bool, json.Number:
			all[strings.TrimPrefix(path, ".")] = fmt.Sprint(v)
		}
	}
	add("", v)
	return all
}
