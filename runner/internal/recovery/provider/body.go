package provider

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// body holds the fields of an HTTP request or response, by their [squashed] name. If a name occurs more than once, only
// the least nested field counts, because a deeper field describes some other object.
type body map[string]field

type field struct {
	value     string
	depth     int
	own       bool // it is a direct member of the body, or of the object that the call is about
	ambiguous bool // another field of this name at the same depth has a different value
}

// get returns the value of a field, or "" if the field is missing or ambiguous.
func (b body) get(name string) string {
	if f := b[squashed(name)]; !f.ambiguous {
		return f.value
	}
	return ""
}

func (b body) add(name string, added field) {
	name = squashed(name)
	switch f, there := b[name]; {
	case added.value == "":
	case !there || added.depth < f.depth:
		b[name] = added
	case added.depth == f.depth && added.value != f.value:
		b[name] = field{depth: f.depth, ambiguous: true}
	case added.depth == f.depth && added.own:
		f.own = true
		b[name] = f
	}
}

// ownFields returns the body without the fields of nested objects. In a truncated body, nested fields cannot be trusted: the
// least nested Name might be that of an HTTP header, while the object's own Name is in the part that is missing.
func (b body) ownFields() body {
	own := maps.Clone(b)
	maps.DeleteFunc(own, func(_ string, f field) bool { return !f.own })
	return own
}

// cutMark is what the log puts at the end of a body that it has truncated.
const cutMark = "[truncated...]"

// readBody parses a URL-encoded form, JSON or XML of an API action such as CreateVpc. If the text is truncated, it
// returns the fields that are complete, and isCut is true.
//
// The mark alone does not show that anything is missing: before version 6.70, the aws provider logs the whole of a long
// line, and puts the mark on the next.
func readBody(text, action string) (b body, isCut bool) {
	text = strings.TrimSpace(text)
	form, hasMark := strings.CutSuffix(text, cutMark)
	b = body{}
	switch {
	case strings.HasPrefix(text, "{"):
		document := parseDocument(text)
		b.addChildren(document, 1, action, true)
		return b, hasMark && !document.whole
	case strings.HasPrefix(text, "<"):
		isCut = hasMark
		for _, root := range parseDocument(text).children {
			b.add(root.name, field{value: root.text, depth: 1, own: true})
			b.addChildren(root, 2, action, true)
			isCut = hasMark && !root.whole
		}
		return b, isCut
	case hasMark && !strings.HasSuffix(form, "\n"):
		b.addForm(form[:max(strings.LastIndexByte(form, '&'), 0)], action)
		return b, true
	}
	b.addForm(strings.TrimSpace(form), action)
	return b, false
}

// addForm adds the fields of a URL-encoded form. A field such as Targets.member.1.Id is added both under that name and
// as Id.
func (b body) addForm(text, action string) {
	form, _ := url.ParseQuery(text) // it keeps the pairs that it can read
	for key, values := range form {
		steps := strings.Split(key, ".")
		last := len(steps) - 1
		isNested := slices.ContainsFunc(steps[:last], func(step string) bool { return !wrapsObject(step, action) })
		b.add(key, field{value: values[0], own: true})
		b.add(steps[last], field{value: values[0], depth: last, own: !isNested})
	}
}

// addChildren adds all elements below parent. Each is added under its own name, such as Id, and also with its parent's
// name in front, such as HostedZone.Id, or services.* in a JSON list. The argument own is [field.own] for the children.
func (b body) addChildren(parent *element, depth int, action string, own bool) {
	for _, e := range parent.children {
		f := field{value: e.text, depth: depth, own: own}
		b.add(e.name, f)
		b.add(parent.name+"."+cmp.Or(e.name, "*"), f)
		b.addChildren(e, depth+1, action, own && wrapsObject(e.name, action))
	}
}

// wrapsObject reports whether an element of this name only wraps the object of an action. For CreateListener, those are
// CreateListenerResult, Listeners and an item of that list.
func wrapsObject(name, action string) bool {
	isItem := name == "member" || name == "item" || strings.Trim(name, "0123456789") == ""
	noun := name
	for _, suffix := range []string{"Result", "Description", "Metadata", "Set", "s"} {
		noun = strings.TrimSuffix(noun, suffix)
	}
	return isItem || len(noun) >= len("Vpc") && strings.Contains(squashed(action), squashed(noun))
}
