package review

import (
	"strings"

	"github.com/captf/captf-runner/runner/result"
)

// colours has the ANSI colour of each symbol with which a runtime marks a changed line.
var colours = map[string]string{"+": "32", "-": "31", "~": "33", "-/+": "35", "+/-": "35", "<=": "36"}

// marked returns the diff with each line that starts with a change symbol, such as + or ~, replaced by the result of
// rewrite.
func marked(diff string, rewrite func(indent, symbol, rest string) string) string {
	var out strings.Builder
	// Inside a heredoc, this is the column of the change symbols, and otherwise 0. A dash in another column is part of
	// the text.
	heredoc := 0
	for line := range strings.Lines(result.Plain(diff)) {
		text := strings.TrimLeft(line, " ")
		column := len(line) - len(text)
		symbol, rest, _ := strings.Cut(text, " ")
		if column < heredoc && text != "\n" {
			heredoc = 0
		}
		if colours[symbol] != "" && (heredoc == 0 || column == heredoc) {
			line, column = rewrite(line[:column], symbol, " "+rest), column+2
		}
		if heredoc == 0 && strings.Contains(text, "<<-EOT") {
			heredoc = column + 2
		}
		out.WriteString(line)
	}
	return out.String()
}

// Text returns a diff without control characters of its own, in colour if that is wanted.
func Text(diff string, colour bool) string {
	if !colour {
		return result.Plain(diff)
	}
	return marked(diff, func(indent, symbol, rest string) string {
		return indent + "\x1b[" + colours[symbol] + "m" + symbol + "\x1b[0m" + rest
	})
}
