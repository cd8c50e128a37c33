package doctor

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state/backup"
)

// ofJournal covers what dead runs have left outside the state, unless the finding of an incident does.
func (s Observed) ofJournal() (all []Finding) {
	if s.incident() != nil {
		return nil
	}
	dead := s.deadRuns()
	if dead.Pending() {
		all = append(all, Finding{Level: Note, Text: "a run did not save what it did: the next apply or destroy recovers it"})
	}
	if untracked := s.untracked(); untracked != "" {
		all = append(all, Finding{Level: Problem, Text: untracked, Next: s.command("state recover")})
	}
	return all
}

// deadRuns returns the journal without a live run, whose entries are its own business.
func (s Observed) deadRuns() journal.Journal {
	return journal.Journal{Runs: slices.DeleteFunc(slices.Clone(s.Journal.Runs), func(r journal.Run) bool {
		return s.Lock.Verdict == lock.Alive && r.Lock == s.Lock.Lock.ID()
	})}
}

// untracked names the resources that a person has to look for, or is empty.
func (s Observed) untracked() string {
	var unknown []string
	for _, run := range s.deadRuns().Runs {
		for _, e := range run.BegunFirst() {
			if run.InDoubt(e) && !e.StateOnly() && (!run.Searchable(e) || e.Searched) { // a recovery may settle the others
				unknown = append(unknown, e.Address)
			}
		}
	}
	if len(unknown) == 0 {
		return ""
	}
	return fmt.Sprintf("%d %s may exist outside the state: %s", len(unknown), plural.Of("resource", len(unknown)), result.Cut(strings.Join(unknown, ", "), maxNames))
}

// maxNames is how many bytes of addresses a finding has.
const maxNames = 400

// pushedNext reports whether the next run pushes this rescue set by itself.
func (s Observed) pushedNext(c backup.Set) bool {
	return !s.tooLarge() && slices.ContainsFunc(s.Journal.Runs, func(r journal.Run) bool { return path.Base(r.Rescue) == c.Name })
}
