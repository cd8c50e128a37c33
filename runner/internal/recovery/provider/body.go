package provider

import (
	"net/url"
	"strings"
)

// body has the fields of a request or an answer, by their [squashed] name. Of fields with the same name,
// only the outermost counts: one further inside is about something else.
type body map[string]field

type field struct {
	value     string
	depth     int
	ambiguous bool // another field as far outside has another value
}

// get returns "" unless the field has one value.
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

// cutMark ends a body of which a log has only the start.
const cutMark = "[truncated...]"

// readBody returns the whole fields of a form, or of JSON or XML.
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

// addForm adds a field such as Targets.member.1.Id both by that name and as Id.
func (b body) addForm(text string) {
	form, _ := url.ParseQuery(text) // it keeps the pairs that it can read
	for key, values := range form {
		b.add(key, values[0], 0)
		b.add(key[strings.LastIndexByte(key, '.')+1:], values[0], strings.Count(key, "."))
	}
}

// addChildren adds an element both by its name and after that of its parent, as in HostedZone.Id.
func (b body) addChildren(parent *element, depth int) {
	for _, e := range parent.children {
		b.add(e.name, e.text, depth)
		b.add(parent.name+"."+e.name, e.text, depth)
		b.addChildren(e, depth+1)
	}
}
