// Package table formats output for people: [Write] writes a table, [Wrap] wraps text, and
// [Printable] makes untrusted text safe for a terminal.
package table

import (
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// gap is the number of spaces between two columns.
const gap = 2

// Write writes rows in columns, under a heading unless that is nil. It makes cells [Printable], and writes a dash for
// empty ones. The error is the one from w.
//
// If the table has a heading, and w is a terminal that is too narrow for it, each row becomes a block of lines with
// heading and cell, so that nothing is cut off. Blank lines separate the blocks. If w is not a terminal, it always gets
// a table.
func Write(w io.Writer, heading []string, rows [][]string) error {
	var cells [][]string
	for _, row := range rows {
		cells = append(cells, printable(row))
	}
	if width := Width(w); heading != nil && width > 0 && width < total(append(cells, heading)) {
		return fold(w, heading, cells)
	}
	if heading != nil {
		cells = append([][]string{heading}, cells...)
	}
	return columns(w, cells)
}

func columns(w io.Writer, rows [][]string) error {
	t := tabwriter.NewWriter(w, 0, 0, gap, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(t, strings.Join(row, "\t"))
	}
	return t.Flush()
}

// fold writes each row as a block of lines.
func fold(w io.Writer, heading []string, rows [][]string) error {
	for i, row := range rows {
		if i > 0 {
			fmt.Fprintln(w)
		}
		var lines [][]string
		for k, cell := range row {
			lines = append(lines, []string{heading[k], cell})
		}
		if err := columns(w, lines); err != nil {
			return err
		}
	}
	return nil
}

func printable(row []string) []string {
	cells := make([]string, len(row))
	for i, cell := range row {
		cells[i] = OrDash(Printable(cell))
	}
	return cells
}

// total returns the width of a table.
func total(rows [][]string) int {
	var widest []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widest) {
				widest = append(widest, 0)
			}
			widest[i] = max(widest[i], utf8.RuneCountInString(cell))
		}
	}
	sum := gap * (len(widest) - 1)
	for _, n := range widest {
		sum += n
	}
	return sum
}

// Width returns the width of the terminal in columns, or 0 if w is not a terminal.
func Width(w io.Writer) int {
	file, ok := w.(*os.File)
	if !ok {
		return 0
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// Wrap breaks text between words to fit width columns, with all lines but the first indented. It
// changes nothing if width is 0 or leaves hardly any room. Do not wrap commands: users would paste
// the pieces as separate commands.
func Wrap(text string, indent, width int) string {
	room := width - indent
	if room < 20 {
		return text
	}
	var b strings.Builder
	used := 0
	for i, word := range strings.Fields(text) {
		n := utf8.RuneCountInString(word)
		switch {
		case i == 0:
		case used+1+n > room:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			used = 0
		default:
			b.WriteByte(' ')
			used++
		}
		b.WriteString(word)
		used += n
	}
	return b.String()
}

// Printable replaces line breaks with spaces, and every other character that could move the cursor
// or is invisible with a question mark.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsPrint(r):
			return r
		case unicode.IsSpace(r):
			return ' '
		}
		return '?'
	}, s)
}

// OrDash returns s, or a dash if it is empty.
func OrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// Stamp formats t in UTC, to the second. The zero time gives an empty string.
func Stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05Z")
}

// Colourful reports whether w is a terminal whose user has not turned colours off.
func Colourful(w io.Writer) bool { return Terminal(w) && os.Getenv("NO_COLOR") == "" }

// Terminal reports whether w is a terminal, or a part of one: a writer whose method Screen returns a terminal.
func Terminal(w io.Writer) bool {
	if part, isPart := w.(interface{ Screen() io.Writer }); isPart {
		w = part.Screen()
	}
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
