package runtime

import (
	"bytes"
	"regexp"
	"strings"

	"github.com/captf/captf-runner/runner/result"
)

// maxText is how many bytes of plain text are kept of each end of a step's output.
const maxText = 32 << 10

// textDiagnostics parses readable output, in which an error is "Error: " and a summary, an empty
// line, and details. Terraform prints some errors without the label; these only count if there are
// no others.
func textDiagnostics(text string) []Diagnostic {
	if found := startingWith(text, labelled); len(found) > 0 {
		return found
	}
	return startingWith(text, unlabelled)
}

var (
	labelled   = regexp.MustCompile(`^Error: (.*)`)
	unlabelled = regexp.MustCompile(`^((?:Error|Failed to) [a-z].*)`)
)

// startingWith splits text into diagnostics. A new diagnostic starts at each line that matches the pattern, whose first
// group is the summary.
func startingWith(text string, first *regexp.Regexp) []Diagnostic {
	var found []Diagnostic
	var current *Diagnostic
	goesOn := false // the previous line was text that may have been wrapped
	inCode := false // a line of code may have a literal secret, and the result has more readers than the log
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, " \r\n")
		if inCode = inCode && line != ""; inCode {
			continue
		}
		inCode = snippetPlace().MatchString(line)
		if m := first.FindStringSubmatch(line); m != nil && len(found) < maxDiagnostics {
			found = append(found, Diagnostic{Summary: m[1]})
			current, goesOn = &found[len(found)-1], true
			continue
		}
		if current != nil {
			current.add(line, goesOn)
		}
		goesOn = line != "" && !indented(line)
	}
	return found
}

// add adds a line of readable output. A continuation of the previous line is joined with it, since
// the runtime wraps its text to the width of a terminal.
func (d *Diagnostic) add(line string, goesOn bool) {
	switch {
	case !goesOn || indented(line) || line == "":
		d.Detail = strings.TrimSpace(d.Detail + "\n" + line)
	case d.Detail == "":
		d.Summary += " " + line
	default:
		d.Detail += " " + line
	}
}

func indented(line string) bool { return strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t") }

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// textBuffer keeps the start and the end of a text: errors come last, but the cause of a crash
// comes first.
type textBuffer struct {
	head, tail []byte
	cut        bool
	snippets
}

func (b *textBuffer) add(line []byte) {
	if line = unframed(line); line == nil || b.quotesValues(line) {
		return
	}
	if len(line) > maxText/4 {
		line = append(line[:maxText/4:maxText/4], result.LineCut...)
	}
	if len(b.head)+len(line) < maxText && !b.cut {
		b.head = append(append(b.head, line...), '\n')
		return
	}
	b.cut = true
	b.tail = append(append(b.tail, line...), '\n')
	if len(b.tail) > 2*maxText {
		// drop the partial first line, which may hold half a secret that redaction would miss
		_, whole, _ := bytes.Cut(b.tail[len(b.tail)-maxText:], []byte("\n"))
		b.tail = append(b.tail[:0], whole...)
	}
}

// unframed removes the frame that a runtime draws around an error if it runs without -no-color. It
// returns nil for a line that is only frame.
func unframed(line []byte) []byte {
	if inside, framed := bytes.CutPrefix(line, []byte("│")); framed {
		return bytes.TrimPrefix(inside, []byte(" "))
	}
	if bytes.Equal(line, []byte("╷")) || bytes.Equal(line, []byte("╵")) {
		return nil
	}
	return line
}

func (b *textBuffer) String() string {
	if !b.cut {
		return string(b.head)
	}
	return string(b.head) + "…\n" + string(b.tail)
}
