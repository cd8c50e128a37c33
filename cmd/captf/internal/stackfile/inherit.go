package stackfile

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// inherit returns the entries of base that own does not replace, followed by own. It modifies own, to note which lists
// those entries hide. base is the defaults, or a mapping that the stack merges with <<.
func inherit(own, base []entry) []entry {
	var kept []entry
	for _, b := range base {
		i := slices.IndexFunc(own, func(e entry) bool { return e.key == b.key || roles[e.key] == source && roles[b.key] == source })
		switch {
		case i < 0:
			b.hides = slices.Clip(b.hides) // other stacks share it
			kept = append(kept, b)
		case own[i].isList:
			own[i].hides = append(own[i].hides, b)
		}
	}
	return append(kept, own...)
}

// checkNothingDropped refuses a list that lacks a value of the list which it replaces. Its author may have meant to
// replace that list, or to add to it, and either guess could apply wrong values. An empty list can only mean the first.
func (s *Stack) checkNothingDropped(e entry) error {
	if len(e.values) == 0 {
		return nil
	}
	known := map[string]bool{}
	for _, value := range e.values {
		known[subjectOf(e.key, value)] = true
	}
	var dropped []string
	line := 0
	for hidden := slices.Clone(e.hides); len(hidden) > 0; hidden = append(hidden[1:], hidden[0].hides...) {
		for _, value := range hidden[0].values {
			if subject := subjectOf(e.key, value); !known[subject] {
				known[subject] = true
				dropped, line = append(dropped, value), hidden[0].line
			}
		}
	}
	if len(dropped) == 0 {
		return nil
	}
	return s.file.errorAt(e.line, "%s: the list of %s would drop %s, which it gets from line %d: "+
		"take that out of the shared defaults or anchor, and give it to each stack that needs it; only if %[2]s needs it too, write %[1]s: %[5]s",
		e.key, s.Name, strings.Join(dropped, ", "), line, FlowList(slices.Concat(dropped, e.values)))
}

// subjectOf returns what a value of a list is about: a file, or the name that it sets, or else the value itself.
func subjectOf(key, value string) string {
	switch {
	case isPath(key, value):
		return path.Clean(value)
	case key == "var" || key == VarFrom || key == "backend-config":
		name, _, _ := strings.Cut(value, "=")
		return strings.TrimSpace(name) + "="
	}
	return value
}

var needsNoQuotes = lazyregexp.New(`^[\w./][\w./=*-]*$`)

// FlowList returns values as a list of YAML in one line.
func FlowList(values []string) string {
	values = slices.Clone(values)
	for i, value := range values {
		if !needsNoQuotes().MatchString(value) {
			values[i] = strconv.Quote(value)
		}
	}
	return "[" + strings.Join(values, ", ") + "]"
}
