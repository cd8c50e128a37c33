package next

import (
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
)

var questionKinds = []cause.Kind{cause.Question, cause.LostSecret, cause.HalfMade}

// IsUntracked reports whether only a person can find out if an entry's object exists. A recovery may settle the others.
func IsUntracked(run journal.Run, e journal.Entry) bool {
	return run.InDoubt(e) && !e.StateOnly() && (!run.Searchable(e) || e.Searched)
}

// inJournal returns the addresses of the entries that match. Without a journal there are none.
func (f Facts) inJournal(matches func(journal.Run, journal.Entry) bool) (addresses []string) {
	if f.Journal == nil {
		return nil
	}
	for _, run := range f.Journal.Runs {
		for _, e := range run.Entries {
			if matches(run, e) && !slices.Contains(addresses, e.Address) {
				addresses = append(addresses, e.Address)
			}
		}
	}
	return addresses
}

func (f Facts) hasEntry(at string, matches func(journal.Entry) bool) bool {
	return len(f.inJournal(func(_ journal.Run, e journal.Entry) bool { return e.Address == at && matches(e) })) > 0
}

// openQuestions returns those that the run has recorded and that have no answer, and then those that only the journal shows.
func (f Facts) openQuestions() []cause.Object {
	open := slices.DeleteFunc(f.objects(questionKinds...), f.isAnswered)
	if f.Journal == nil {
		return open
	}
	for _, run := range f.Journal.Runs {
		for _, e := range run.Entries {
			isSame := func(o cause.Object) bool { return o.Address == e.Address }
			isKnown := slices.ContainsFunc(f.stop().Objects, isSame) || slices.ContainsFunc(open, isSame)
			if q, asks := f.questionAbout(run, e); asks && !isKnown {
				open = append(open, q)
			}
		}
	}
	return open
}

// questionAbout returns the question that the next run would have about an entry. The journal also keeps unknown
// creates from before an apply that has succeeded, and those are no part of this incident.
func (f Facts) questionAbout(run journal.Run, e journal.Entry) (q cause.Object, asks bool) {
	if e.DestroyOnly {
		q = cause.Object{Kind: cause.LostSecret, Address: e.Address, Attribute: e.LostSecret}
		if id := e.PublicID(); id != "" {
			q.Candidates = []string{id}
		}
		return q, f.repeated().Op != naming.Destroy
	}
	wasCutOff := IsUntracked(run, e) && e.Begun() && !e.Failed
	return cause.Object{Kind: cause.Question, Address: e.Address}, wasCutOff && !run.Started.Before(f.Since)
}

func (f Facts) isDismissed(q cause.Object) bool {
	return f.Journal != nil && !f.hasEntry(q.Address, func(journal.Entry) bool { return true })
}

func (f Facts) isAnswered(q cause.Object) bool {
	if q.Kind == cause.HalfMade && f.wasUntainted(q.Address) {
		return true
	}
	return f.Journal != nil && question.IsAnswered(*f.Journal, q)
}

func (f Facts) wasUntainted(at string) bool {
	if f.Exec == nil {
		return false
	}
	scope := f.Jobs[f.Exec.UID].Scope
	return scope != nil && slices.Contains(scope.Command, "untaint") && slices.Contains(scope.Command, at)
}

// dismissalNeedsPlan reports whether the approved apply has seen the create end. An approval covers each create once.
func (f Facts) dismissalNeedsPlan(q cause.Object) bool {
	return f.approvedSteps()[q.Address].Create == approval.Ended
}

// dismissedOnce returns the addresses whose dismissal has made a new approval necessary.
func (f Facts) dismissedOnce() (addresses []string) {
	for _, q := range f.objects(questionKinds...) {
		if f.isDismissed(q) && f.dismissalNeedsPlan(q) {
			addresses = append(addresses, q.Address)
		}
	}
	return addresses
}

// awaitsRecovery reports whether the next apply, destroy or recovery imports or looks for an entry's object.
func awaitsRecovery(run journal.Run, e journal.Entry) bool {
	return (e.Status == journal.Created && !e.StateOnly() && !e.DestroyOnly) || (run.Searchable(e) && !e.Searched)
}

func (f Facts) recoveryIsDue() bool { return len(f.inJournal(awaitsRecovery)) > 0 }

const importMayNeedApproval = "If an imported object differs from the root, the apply stops and needs a new approval."

// mayStopAgain announces the stops that the same command may come to.
func (f Facts) mayStopAgain() (parts []Part) {
	named := f.inJournal(func(_ journal.Run, e journal.Entry) bool { return e.ImportID != "" })
	if len(named) > 0 && f.approved(f.repeated()) != "" {
		parts = append(parts, say(importMayNeedApproval))
	}
	sought := f.inJournal(func(run journal.Run, e journal.Entry) bool {
		return awaitsRecovery(run, e) && e.Begun() && e.ImportID == ""
	})
	if len(sought) > 0 {
		parts = append(parts, say("The next run tries to recover "+Some(sought)+", and stops with a question if it cannot."))
	}
	return parts
}

// ask puts the first few questions, each with all its answers.
func (f Facts) ask(w Words, questions []cause.Object) (parts []Part) {
	asked := questions[:min(len(questions), maxNamed)]
	for _, q := range asked {
		parts = append(parts, f.answers(w, q)...)
	}
	mayImport := func(q cause.Object) bool { return q.Kind != cause.HalfMade && !q.NoImport }
	if f.approved(f.repeated()) != "" && f.whyNewPlan() == "" && slices.ContainsFunc(asked, mayImport) {
		parts = append(parts, say(importMayNeedApproval))
	}
	if more := len(questions) - len(asked); more > 0 {
		parts = append(parts, say(fmt.Sprintf("This lists all questions, with the other %d:", more), w.command("state recover")).as(Look))
	}
	return parts
}

func (f Facts) answers(w Words, o cause.Object) []Part {
	q := advice.Question{
		Object:             o,
		Exists:             f.hasEntry(o.Address, func(e journal.Entry) bool { return e.Status == journal.Created }),
		DismissalNeedsPlan: f.dismissalNeedsPlan(o),
	}
	parts := []Part{advise(q.Statement(f.reasonFor(o)), "")}
	for _, answer := range q.Answers() {
		part := advise(answer.Text, w.command("state recover", answer.Flags))
		if answer.Flags == "" {
			part = f.untaint(w, strings.TrimSuffix(part.Text, ":"), o.Address)
		}
		parts = append(parts, part.as(Choice))
	}
	return parts
}

// reasonFor returns the run's own words about an object, as long as its Job has them.
func (f Facts) reasonFor(q cause.Object) string {
	for _, r := range f.failedResources(f.Latest()) {
		if r.Address == q.Address && r.Summary != "" {
			return r.Summary
		}
	}
	return ""
}
