package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/text/table"
)

// do returns a step of a finding. text may be empty.
func do(text string, commands ...string) next.Part { return next.Part{Text: text, Commands: commands} }

// with returns the finding with these steps as its advice. It also joins them into one line for [Finding.Next].
func (f Finding) with(steps ...next.Part) Finding {
	var clauses []string
	for _, p := range steps {
		clauses = append(clauses, strings.TrimSpace(p.Text+" "+strings.Join(p.Commands, " && ")))
	}
	f.Next = strings.Join(clauses, "; ")
	if len(steps) > 1 || steps[0].Text != "" {
		f.Steps = steps
	}
	return f
}

// indent is the width of the two columns before a finding's text.
const indent = 13

// Screen formats the findings for a terminal. Findings that need a person come first, and each command is on a line of
// its own. width is the terminal's width in columns, or 0 for no wrapping.
func Screen(findings []Finding, width int) string {
	findings = slices.Clone(findings)
	slices.SortStableFunc(findings, func(a, b Finding) int { return a.Level.rank() - b.Level.rank() })
	var b strings.Builder
	for _, f := range findings {
		margin := fmt.Sprintf("%-4s %-7s ", f.Level.Mark(), f.Area)
		for _, p := range f.paragraphs() {
			if p.Text != "" {
				fmt.Fprintln(&b, margin+table.Wrap(table.Printable(p.Text), indent, width))
				margin = strings.Repeat(" ", indent)
			}
			for _, command := range p.Commands {
				fmt.Fprintln(&b, margin+"-> "+table.Printable(command))
			}
		}
	}
	return b.String()
}

func (l Level) rank() int {
	if l == Problem {
		return 0
	}
	return 1
}

func (f Finding) paragraphs() (all []next.Part) {
	for _, sentence := range f.story {
		all = append(all, do(sentence))
	}
	if len(all) == 0 {
		all = append(all, do(f.Text))
	}
	if len(f.Steps) == 0 && f.Next != "" {
		return append(all, do("", f.Next))
	}
	return append(all, f.Steps...)
}
