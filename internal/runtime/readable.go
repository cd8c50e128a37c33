package runtime

import (
	"strconv"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// readable parses one output stream of a plan that runs without -json. It produces the events that -json would have
// given, and collects the diff for people. The runner needs both, but a runtime prints only one of the two forms, and
// rendering the saved plan afterwards would start every provider again.
type readable struct {
	event func(Event)
	diff  func(line string) // nil for standard error

	section  section
	diffSeen bool
	lines    []string // the lines of the diagnostic that is being read
	size     int
}

type section int

const (
	inProgress section = iota
	inDiff
	inDiagnostic
	inAdvice // the closing advice on how to apply the saved plan
)

var (
	diffStart = lazyregexp.New(`^(Note: Objects have changed|Changes to Outputs:|No changes\.|(Terraform|OpenTofu) (used the selected|will (perform|invoke) the|planned the)| {1,2}# )`)
	reading   = lazyregexp.New(`^(\S.*): (Refreshing state|Reading|Preparing import)\.\.\.`)
	refreshed = lazyregexp.New(`: Refreshing state\.\.\. \[id=(.*)\]$`)
	withLine  = lazyregexp.New(`^  with (.*),$`)
	onLine    = lazyregexp.New(`^  on (.*) line (\d+)(?:, in (.*))?:$`)
)

// take parses one line, and reports false if the line is to be treated as ordinary text. Values in a diff are indented,
// so none is mistaken for the start of a section.
func (r *readable) take(line string) bool {
	switch {
	case strings.HasPrefix(line, "Error: "), strings.HasPrefix(line, "Warning: "):
		r.enter(inDiagnostic)
	case strings.HasPrefix(line, "Saved the plan to:"): // a long path is on the next line
		r.enter(inAdvice)
	case strings.HasPrefix(line, "Releasing state lock."):
		return false
	case strings.HasPrefix(line, "────") && r.section == inDiagnostic:
		r.enter(inProgress)
		return true
	case r.diff != nil && (r.section == inProgress || r.section == inDiagnostic && !r.diffSeen) && diffStart().MatchString(line):
		r.enter(inDiff)
		r.diffSeen = true
		r.event(Event{Type: plannedChange})
	}
	switch r.section {
	case inDiff:
		r.diff(line)
	case inDiagnostic:
		if r.size += len(line); r.lines == nil || r.size < maxLine { // the same size limit as for a line of -json
			r.lines = append(r.lines, line)
		}
	case inProgress:
		m := reading().FindStringSubmatch(line)
		if m == nil {
			return line == ""
		}
		hook := &Hook{Resource: Resource{Addr: m[1]}}
		// the journal needs this ID to tell an old object from its replacement
		if id := refreshed().FindStringSubmatch(line); id != nil {
			hook.IDValue = id[1]
		}
		r.event(Event{Type: refreshStart, Message: line, Hook: hook})
	}
	return true
}

func (r *readable) enter(next section) {
	if r.lines != nil {
		d, level := parseDiagnostic(r.lines), "error"
		if d.Severity == tfjson.DiagnosticSeverityWarning {
			level = "warn"
		}
		r.event(Event{Type: diagnosticLine, Level: level, Diagnostic: d})
	}
	r.section, r.lines, r.size = next, nil, 0
}

// parseDiagnostic reads a summary, a place and details. The code and the values that follow the place become the
// Code of the snippet, which [Event.Text] leaves out.
func parseDiagnostic(lines []string) *tfjson.Diagnostic {
	label, summary, _ := strings.Cut(lines[0], ": ")
	d, text := &tfjson.Diagnostic{Severity: tfjson.DiagnosticSeverity(strings.ToLower(label))}, Diagnostic{Summary: summary}
	inPlace, goesOn := false, true
	for _, line := range lines[1:] {
		if m := withLine().FindStringSubmatch(line); m != nil {
			d.Address, inPlace = m[1], true
		} else if m := onLine().FindStringSubmatch(line); m != nil {
			d.Range, d.Snippet, inPlace = &tfjson.Range{Filename: m[1]}, &tfjson.DiagnosticSnippet{Context: &m[3]}, true
			d.Range.Start.Line, _ = strconv.Atoi(m[2])
		} else if inPlace = inPlace && line != ""; !inPlace {
			text.add(line, goesOn)
		} else if d.Snippet != nil {
			d.Snippet.Code += "\n" + line
		}
		goesOn = line != "" && !indented(line)
	}
	d.Summary, d.Detail = text.Summary, text.Detail
	return d
}
