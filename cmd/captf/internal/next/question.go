package next

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// IsUntracked reports whether only a person can find out if the object of a journal entry exists. That is so if its
// create was interrupted, and the recovery cannot search for the object or has already done so.
func IsUntracked(run journal.Run, e journal.Entry) bool {
	return run.InDoubt(e) && !e.StateOnly() && (!run.Searchable(e) || e.Searched)
}

// inJournal returns the addresses of the journal's entries for which matches is true. It returns nil if the journal was
// not read.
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

// questions returns all recovery questions that the journal, the approvals and the latest stopped run record.
func (f Facts) questions() []question.Question {
	stop := &result.Error{Reason: result.ReasonRecovery, Cause: f.stop().Encode()}
	return question.Facts{Journal: *cmp.Or(f.Journal, &journal.Journal{}), Approvals: *cmp.Or(f.Approvals, &approval.Ledger{}), Error: stop}.All()
}

// openQuestions returns the unanswered questions about interrupted creates. The questions that have stopped the latest
// run come first. They are followed by the questions of this incident that only the journal shows.
func (f Facts) openQuestions() (open []question.Question) {
	all := slices.DeleteFunc(f.questions(), func(q question.Question) bool { return !q.IsOpen || !q.IsCreate })
	for _, o := range f.stop().Objects {
		if f.Journal == nil && question.IsAboutCreate(o) { // without the journal, assume that nobody has answered
			open = append(open, question.Question{Object: o, Name: o.Address})
		}
		for _, q := range all {
			if q.Name == o.Address && q.Blocks {
				open = append(open, q)
			}
		}
		all = slices.DeleteFunc(all, func(q question.Question) bool { return q.Name == o.Address })
	}
	own := append(f.inJournal(f.isOfIncident), f.inJournal(f.isOnlyInLog)...)
	open = append(open, slices.DeleteFunc(all, func(q question.Question) bool { return !slices.Contains(own, q.Address) })...)
	return slices.DeleteFunc(open, func(q question.Question) bool { return q.Kind == cause.HalfMade && f.wasUntainted(q.Address) })
}

// isOfIncident reports whether a journal entry belongs to this incident, so that the repeated run would ask about it.
// The journal also keeps unresolved creates from before the last successful apply, which do not count.
func (f Facts) isOfIncident(run journal.Run, e journal.Entry) bool {
	if e.DestroyOnly {
		return f.repeated().Op != naming.Destroy
	}
	return IsUntracked(run, e) && e.Begun() && !e.Failed && !run.Started.Before(f.Since)
}

// isOnlyInLog reports whether the run's question about a journal entry is only in its log, because the result had no
// room for the question and its import candidates.
func (f Facts) isOnlyInLog(run journal.Run, e journal.Entry) bool {
	isNamed := slices.ContainsFunc(f.stop().Objects, func(o cause.Object) bool { return o.Address == e.Address })
	return f.stop().More > 0 && !isNamed && awaitsRecovery(run, e) && e.Begun()
}

func (f Facts) wasUntainted(at string) bool {
	if f.Exec == nil {
		return false
	}
	scope := f.Jobs[f.Exec.UID].Scope
	return scope != nil && slices.Contains(scope.Command, "untaint") && slices.Contains(scope.Command, at)
}

// dismissalNeedsPlan reports whether dismissing the question about a resource makes a new approval necessary. It does
// if the approved apply has seen the create end, because an approval covers each create only once.
func (f Facts) dismissalNeedsPlan(address string) bool {
	return f.approvedSteps()[address].Create == approval.Ended
}

// dismissedOnce returns the addresses whose question a person has dismissed, and whose second create the approval does
// not cover.
func (f Facts) dismissedOnce() (addresses []string) {
	left := f.inJournal(func(journal.Run, journal.Entry) bool { return true })
	for _, o := range f.stop().Objects {
		isDismissed := f.Journal != nil && question.IsAboutCreate(o) && !slices.Contains(left, o.Address)
		if isDismissed && f.dismissalNeedsPlan(o.Address) {
			addresses = append(addresses, o.Address)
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

// mayStopAgain returns warnings that the repeated command may stop again, for a new approval or with a question.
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

// ask returns the questions with the commands that answer them. If several objects each have one import candidate that
// lacks only a proof, they become one list, with one command that accepts them all. Of the other questions only the
// first [maxNamed] are shown, followed by a command that shows the rest.
func (f Facts) ask(w Words, questions []question.Question, addresses []string) (parts []Part) {
	for _, text := range advice.Times(*cmp.Or(f.Journal, &journal.Journal{}), addresses...) {
		parts = append(parts, advise(text, ""))
	}
	if f.stop().ListFailed {
		parts = append(parts, advise(advice.ListRights, ""))
	}
	isListed := func(q question.Question) bool { return q.Listed && len(q.Candidates) == 1 && q.Name == q.Address }
	var listed []cause.Object
	for _, q := range questions {
		if isListed(q) {
			listed = append(listed, q.Object)
		}
	}
	asked, more := slices.Clone(questions), len(questions)
	if len(listed) > 1 {
		text, flags := advice.List(listed)
		for line := range strings.SplitSeq(capital(text), "\n") {
			parts = append(parts, say(line))
		}
		accept := advise(advice.AcceptAll, w.command("state recover", flags))
		parts = append(parts, accept.as(Choice), advise(advice.RejectAny, ""))
		asked, more = slices.DeleteFunc(asked, isListed), more-len(listed)
	}
	inLog := f.inJournal(f.isOnlyInLog)
	asked = slices.DeleteFunc(asked, func(q question.Question) bool {
		return q.Name == q.Address && slices.Contains(inLog, q.Address)
	})
	asked = asked[:min(len(asked), maxNamed)]
	for _, q := range asked {
		parts = append(parts, f.answers(w, q)...)
	}
	if f.approved(f.repeated()) != "" && f.whyNewPlan() == "" && slices.ContainsFunc(questions, question.Question.OffersImport) {
		parts = append(parts, say(importMayNeedApproval))
	}
	more -= len(asked)
	// Also use the run's own count, because the journal lacks the questions about creates that were not seen to begin.
	if len(listed) > 1 {
		more = max(more, f.stop().More)
	}
	if more > 0 {
		text, command := "This lists all addresses", w.command("state recover")
		if f.Latest().Reason == string(result.ReasonRecovery) {
			text, command = "The run's log has all questions and their commands", w.logOf(f.Latest())
		}
		parts = append(parts, say(fmt.Sprintf("%s, with the other %d:", text, more), command).as(Look))
	}
	if f.stop().ByName {
		parts = append(parts, advise(advice.ByName, ""))
	}
	return parts
}

func (f Facts) answers(w Words, q question.Question) []Part {
	parts := w.unmask(q)
	q.DismissalNeedsPlan = f.dismissalNeedsPlan(q.Address)
	q.Address = q.Name // use the masked address, because a launch prints this into a pipeline's log
	if q.Kind == cause.LostSecret && !q.Blocks && q.ObjectID != "" {
		q.Candidates = []string{q.ObjectID}
	}
	parts = append(parts, advise(q.Statement(f.reasonFor(q.Object)), ""))
	for _, answer := range q.Answers() {
		part := advise(answer.Text, w.command("state recover", answer.Flags))
		if answer.Flags == "" {
			part = f.untaint(w, strings.TrimSuffix(part.Text, ":"), q.Address)
		}
		parts = append(parts, part.as(Choice))
	}
	return parts
}

// unmask returns the advice on where to find a question's full address, if the run has masked a secret in it. Otherwise
// it returns nil.
func (w Words) unmask(q question.Question) []Part {
	if q.Name == q.Address {
		return nil
	}
	return []Part{say("An answer needs the whole address in place of "+q.Name+". This shows it:", w.command("state recover")).as(Look)}
}

// reasonFor returns the run's error summary for a resource. It returns "" if there is none, or if the run's result is
// no longer available.
func (f Facts) reasonFor(q cause.Object) string {
	for _, r := range f.failedResources(f.Latest()) {
		if r.Address == q.Address && r.Summary != "" {
			return r.Summary
		}
	}
	return ""
}
