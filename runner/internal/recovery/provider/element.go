package provider

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// element is a node of a JSON or XML document. The elements of a JSON list have no name.
type element struct {
	name, text string
	children   []*element
	number     int  // the value of a JSON number; text is then empty
	whole      bool // this element is complete, and not truncated
}

// parseDocument parses JSON or XML. The log may have truncated the text, so it returns as much as it can read.
func parseDocument(text string) *element {
	if strings.HasPrefix(text, "<") {
		return parseXML(text)
	}
	if start, isCut := strings.CutSuffix(strings.TrimSpace(text), cutMark); isCut {
		text = strings.TrimRight(start, "0123456789") // the start of a number would look like a whole one
	}
	root := &element{}
	root.readJSON(json.NewDecoder(strings.NewReader(text)))
	return root
}

func (e *element) addChild(name string) *element {
	child := &element{name: name}
	e.children = append(e.children, child)
	return child
}

// all returns the elements at a path such as nodePools.*.name. The empty path is e itself.
func (e *element) all(path string) []*element {
	if path == "" {
		return []*element{e}
	}
	step, rest, _ := strings.Cut(path, ".")
	var found []*element
	for _, child := range e.children {
		if step == "*" || step == child.name {
			found = append(found, child.all(rest)...)
		}
	}
	return found
}

func (e *element) has(path string) bool { return len(e.all(path)) > 0 }

// get returns the text at a path, or "" unless exactly one element is there.
func (e *element) get(path string) string {
	found := e.all(path)
	if len(found) != 1 {
		return ""
	}
	return found[0].text
}

// shows reports whether truncation has hidden nothing of a member of e: the member is complete, or is known to be absent.
func (e *element) shows(member string) bool {
	found := e.all(member)
	return e.whole || len(found) == 1 && found[0].whole
}

// count returns the integer at a path, or 0. The caller has to check with [element.shows] that it is not truncated.
func (e *element) count(path string) int {
	found := e.all(path)
	if len(found) != 1 {
		return 0
	}
	n, _ := strconv.Atoi(found[0].text)
	return max(n, found[0].number)
}

// readJSON reads one JSON value into e, and reports whether the value was complete.
func (e *element) readJSON(d *json.Decoder) bool {
	token, err := d.Token()
	switch value := token.(type) {
	case string:
		e.text = value
	case bool:
		e.text = strconv.FormatBool(value)
	case float64:
		e.number = int(value)
	case json.Delim:
		for d.More() {
			var name string
			if value == '{' {
				key, err := d.Token()
				if err != nil {
					return false
				}
				name, _ = key.(string)
			}
			child := e.addChild(name)
			if child.readJSON(d) {
				continue
			}
			if len(child.children) == 0 { // the log may be cut off before this child, so it must not count as an item of a list
				e.children = e.children[:len(e.children)-1]
			}
			return false
		}
		_, err = d.Token()
	}
	e.whole = err == nil
	return e.whole
}

// xmlTag matches a tag with the text before it.
var xmlTag = lazyregexp.New(`([^<]*)<(/?)([^\s/>]*)[^>]*?([/?]?)>`)

var xmlEntities = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&quot;", `"`, "&apos;", "'", "&amp;", "&")

func parseXML(text string) *element {
	open := []*element{{}}
	for _, m := range xmlTag().FindAllStringSubmatch(text, -1) {
		closes := m[2] != ""
		empty := m[4] != ""
		innermost := open[len(open)-1]
		switch {
		case closes && len(open) > 1:
			innermost.text = xmlEntities.Replace(strings.TrimSpace(m[1]))
			innermost.whole = true
			open = open[:len(open)-1]
		case !closes && !empty:
			open = append(open, innermost.addChild(m[3]))
		}
	}
	return open[0]
}
