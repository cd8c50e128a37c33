package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/result"
)

// leastText is the least number of bytes for which it is worth including the start of a text.
const leastText = 100

// tailOf returns the first question as the tail of a result, which may be all that the user of a controller sees. The
// tail has a size limit. A command is never cut to fit, because half an import ID may name another object. The notes
// get the room that is left.
func (r *Recovery) tailOf(stuck []finding, notes []string) string {
	mask := r.Steps.Console.Secrets.String // before any cut, because half a secret would not be recognised
	first, q := stuck[0], r.questionAbout(stuck[0])
	if slices.ContainsFunc(q.Candidates, func(id string) bool { return mask(id) != id }) {
		q.Candidates = nil // so the command asks for the ID
	}
	why := r.whyStuck(first)
	if candidates := first.outcome.candidates; len(candidates) == 1 && len(q.Candidates) == 1 {
		why = r.reasonOf(first) // the command has its ID
		if age := candidates[0].age; age != "" {
			why += "; it was " + age
		}
	} else if len(q.Candidates) > 1 {
		q.Candidates = nil
	}
	var whole, short string
	for _, answer := range q.Answers() {
		if answer.Flags == "" || !first.takesAnswer() {
			continue
		}
		when := "\n" + cmp.Or(answer.Brief, answer.Alone, answer.Text) + ": "
		whole += when + "`" + r.Command(answer.Flags) + "`"
		if short == "" {
			short = whole
		} else {
			short += when + r.unlessMasked(answer.Flags)
		}
	}
	var more string
	if n := len(stuck) - 1; n > 0 {
		more = fmt.Sprintf("\nthe log has %d more %s", n, plural.Of("object", n))
	}
	onlyList := "\nanswer with `" + r.Command() + "`"
	text := mask(first.String() + ": " + why)
	least := leastText
	if r.lacksListRights(stuck) {
		text, least = advice.ListRights+"\n"+text, least+len(advice.ListRights)
	}
	tail := mask("no resource was changed; " + text + cmp.Or(whole, onlyList) + more)
	if len(tail) > result.TailSize {
		end := mask(cmp.Or(short, onlyList) + more)
		room, warnings := result.TailSize-len(end), warningsIn(text)
		switch {
		case room >= min(len(text), least) && warningsIn(result.Cut(text, room)) == warnings:
		case strings.HasPrefix(warnings, acceptingReplaces) && len(warnings) <= room: // the command has the address
			text = warnings
		default:
			end = mask(onlyList + more)
		}
		tail = result.Cut(text, result.TailSize-len(end)) + end
	}
	if room := result.TailSize - len(tail); len(notes) > 0 && room >= leastText {
		tail += result.Cut(mask("\n"+strings.Join(notes, "\n")), room)
	}
	return tail
}

// warningsIn returns the warnings in a text that a person must read before accepting an object. A shortened question
// has to keep them.
func warningsIn(text string) string {
	isMissing := func(warning string) bool { return !strings.Contains(text, warning) }
	return strings.Join(slices.DeleteFunc([]string{acceptingReplaces, acceptingStops, olderThanCreate}, isMissing), "; ")
}
