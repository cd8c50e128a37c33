package advice

import (
	"fmt"
	"slices"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/journal"
)

// The words around a [List].
const (
	AcceptAll = "if the run has made them all, run this to accept them"
	RejectAny = "to reject one, put --dismiss 'ADDRESS' in place of its --import"
	ByName    = "an apply with --adopt-by-name would end each question, but it takes older objects too"
)

// List asks about objects that are [cause.Object.Listed]. The flags of `captf state recover` accept them all.
func List(objects []cause.Object) (text, flags string) {
	const longLine = 8000 // a log cuts a line of twice that, and half an ID may name another object
	text = fmt.Sprintf("nothing proves that the killed run made these %d objects, so check them:", len(objects))
	var line string
	for _, o := range objects {
		text += "\n  " + o.Address + ": " + o.Candidates[0] + Aside(Age(o.Made))
		if len(line) > longLine {
			flags, line = flags+line+" \\\n", ""
		}
		line += " " + Question{Object: o}.importOf(o.Candidates[0], "").Flags
	}
	return text, (flags + line)[1:]
}

// Age says when an object was made.
func Age(made time.Time) string {
	if made.IsZero() {
		return "age unknown"
	}
	return "made at " + stamp(made)
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// TimesPrefix begins each clause of [Times], and so a runner's question. A launch looks for it in the log.
const TimesPrefix = "the killed run began creating "

// Times says when the objects at these addresses can have been made, with a clause for each run.
func Times(j journal.Journal, addresses ...string) (clauses []string) {
	for _, run := range j.Runs {
		var first time.Time
		var text string
		for _, e := range run.Entries {
			began, when := e.Began, "at "
			if began.IsZero() {
				began, when = run.Started, "after "
			}
			mayHaveBegun := e.Begun() || run.InDoubt(e)
			if mayHaveBegun && slices.Contains(addresses, e.Address) && (first.IsZero() || began.Before(first)) {
				first, text = began, TimesPrefix+when+stamp(began)
			}
		}
		if !run.LastWrite.IsZero() {
			text += ", and was last seen at " + stamp(run.LastWrite)
		}
		if !first.IsZero() {
			clauses = append(clauses, text)
		}
	}
	return clauses
}
