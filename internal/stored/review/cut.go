package review

import (
	"fmt"
	"strings"
)

// Text returns the review's diff for a terminal, as the function [Text] does. If the diff is cut, the text starts with
// a line that says so.
func (r Review) Text(colour bool) string {
	text := Text(r.Diff, colour)
	if !strings.HasSuffix(r.Diff, CutNotice) {
		return text
	}
	return r.omission(r.Diff, "") + "\n\n" + text
}

// omission returns a notice that says how many changes a cut diff leaves out. The first argument is the part of the
// diff that is shown, and the second is the part that is not.
func (r Review) omission(start, rest string) string {
	shown := countChanges(start)
	total := countChanges(start + rest)
	next, _, _ := strings.Cut(strings.TrimLeft(rest, "\n"), "\n")
	endsWithinChange := countChanges(start+next) == shown
	if endsWithinChange {
		shown = max(shown-1, 0)
	}
	if strings.HasSuffix(r.Diff, CutNotice) {
		total = max(len(r.Changes), r.ChangeCount)
	}
	if total <= shown { // an older runner has stored no count
		return "This diff is cut. An approval covers the whole plan."
	}
	return fmt.Sprintf("This diff is cut: it leaves out %d of %d changes, in whole or in part. An approval covers all of them.", total-shown, total)
}

// countChanges returns the number of changes that begin in a diff. No line of a value is mistaken for a change, since
// values are indented further.
func countChanges(diff string) (n int) {
	inOutputs := false
	for line := range strings.SplitSeq(diff, "\n") {
		inOutputs = inOutputs || line == "Changes to Outputs:"
		if strings.HasPrefix(line, "   ") {
			continue
		}
		symbol, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		isRemark := strings.HasPrefix(text, "(") || strings.HasPrefix(text, "Warning:")
		isDrift := strings.HasSuffix(text, " has changed") || strings.HasSuffix(text, " has been deleted")
		ofResource := symbol == "#" && !isRemark && !isDrift
		ofOutput := inOutputs && colours[symbol] != ""
		if ofResource || ofOutput {
			n++
		}
	}
	return n
}
