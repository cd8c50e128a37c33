package provider

import (
	"net/url"
	"strings"
)

// body holds the fields of an HTTP request or response, by their [squashed] name. If a name occurs more than once, only
// the least nested field counts, because a deeper field describes some other object.
type body map[string]field

type field struct {
	value     string
	depth     int
	ambiguous bool // another field of this name at the same depth has a different value
}

// get returns the value of a field, or "" if the field is missing or ambiguous.
func (b body) get(name string) string {
	if f := b[squashed(name)]; !f.ambiguous {
		return f.value
	}
	return ""
}

func (b body) add(name, value string, depth int) {
	name = squashed(name)
	switch f, there := b[name]; {
	case value == "":
	case !there || depth < f.depth:
		b[name] = field{value: value, depth: depth}
	case depth == f.depth && value != f.value:
		b[name] = field{depth: depth, ambiguous: true}
	}
}

// cutMark is what the log puts at the end of a body that it has truncated.
const cutMark = "[truncated...]"

// readBody parses a URL-encoded form, JSON or XML. If the text is truncated, it returns the fields that are complete.
func readBody(text string) body {
	text, cut := strings.CutSuffix(strings.TrimSpace(text), cutMark)
	b := body{}
	switch {
	case strings.HasPrefix(text, "{"), strings.HasPrefix(text, "<"):
		b.addChildren(parseDocument(text), 1)
	case cut && !strings.HasSuffix(text, "\n"): // a form is one line, so it is whole if the mark is on the next
		b.addForm(text[:max(strings.LastIndexByte(text, '&'), 0)])
	default:
		b.addForm(strings.TrimSpace(text))
	}
	return b
}

// addForm adds the fields of a URL-encoded form. A field such as Targets.member.1.Id is added both under that name and
// as Id.
func (b body) addForm(text string) {
	form, _ := url.ParseQuery(text) // it keeps the pairs that it can read
	for key, values := range form {
		b.add(key, values[0], 0)
		b.add(key[strings.LastIndexByte(key, '.')+1:], values[0], strings.Count(key, "."))
	}
}

// addChildren adds all elements below parent. Each is added under its own name, such as Id, and also with its parent's
// name in front, such as HostedZone.Id.
func (b body) addChildren(parent *element, depth int) {
	for _, e := range parent.children {
		b.add(e.name, e.text, depth)
		b.add(parent.name+"."+e.name, e.text, depth)
		b.addChildren(e, depth+1)
	}
}
