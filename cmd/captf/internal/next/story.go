package next

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// story returns the sentences that say how the stopped run has ended, and how its retry has, if there was one.
func (f Facts) story(w Words, questions []question.Question) []string {
	subject := "The " + string(f.Run.Op)
	if folder := f.command(f.Run).Value("file"); folder != "" && f.Jobs[f.Run.UID].Command != nil {
		subject += " of " + folder
	}
	lines := []string{subject + f.origin(f.Run) + " " + f.end(f.Run, w, questions)}
	if updates := f.cutOffUpdates(); len(updates) > 0 && len(f.stop().Objects) == 0 {
		lines = append(lines, "It has not finished the update of "+Some(updates)+".")
	}
	if f.Retry == nil {
		return lines
	}
	subject = "Its retry"
	if f.Retry.Op != f.Run.Op {
		subject = "Its recovery"
	}
	if f.origin(f.Retry) != f.origin(f.Run) {
		subject += f.origin(f.Retry)
	}
	return append(lines, subject+" "+f.end(f.Retry, w, questions))
}

// origin says in brackets who has launched a run, and from which commit, as far as that is known.
func (f Facts) origin(r *history.Run) string {
	var facts []string
	if r.Who != "" {
		facts = append(facts, r.Who)
	}
	if commit := f.commit(r); commit != "" {
		facts = append(facts, fmt.Sprintf("commit %.8s", commit))
	}
	if r.LocalChanges {
		facts = append(facts, "with local changes")
	}
	if len(facts) == 0 {
		return ""
	}
	return " (" + strings.Join(facts, ", ") + ")"
}

func (f Facts) commit(r *history.Run) string {
	if h := f.Jobs[r.UID].Handover; h != nil {
		return cmp.Or(r.Commit, h.Commit)
	}
	return r.Commit
}

// plainEnds maps the reason of an outcome to the words for it, for those reasons to which the run's message adds
// nothing.
var plainEnds = map[string]string{
	launch.ReasonDisruption:       "was evicted",
	launch.ReasonNodeLost:         "was lost with its node",
	launch.ReasonOOMKilled:        "ran out of memory",
	jobmark.ReasonCancelled:       "was cancelled",
	string(result.ReasonDeadline): "reached its deadline",
}

// end returns the rest of a sentence about how a run has ended.
func (f Facts) end(r *history.Run, w Words, questions []question.Question) string {
	verb, why := plainEnds[r.Reason], ""
	switch {
	case r == f.Latest() && len(f.stop().Objects) > 0:
		verb = "stopped"
		why = f.causeText(questions)
	// A cancelled run counts as failed if it was killed at the end of its grace period.
	case r.CutOff() && f.Jobs[r.UID].Cancelled && r.Outcome == string(launch.Failed):
		verb = plainEnds[jobmark.ReasonCancelled]
	case verb == "":
		verb = verbOf(r)
		why = f.message(r)
	}
	if !r.Finished.IsZero() {
		verb += " " + duration.HumanDuration(max(w.Now.Sub(r.Finished), 0)) + " ago"
	}
	verb += f.progress(r)
	if why == "" {
		return verb + "."
	}
	return verb + ": " + strings.TrimSuffix(why, ".") + "."
}

func verbOf(r *history.Run) string {
	switch {
	case r.Reason == launch.ReasonPodLost:
		return "lost its pod"
	case r.Reason == launch.ReasonKilled:
		return "was killed"
	case r.Refused():
		return "was refused"
	case r.Outcome == string(launch.Interrupted):
		return "was interrupted"
	case r.Outcome == string(launch.StateUnsaved):
		return "could not save its state"
	case r.Outcome == history.Unknown && r.Plain != nil:
		return "may still be running"
	case r.Outcome == history.Unknown:
		return "lost its Job"
	}
	return "failed"
}

func (f Facts) causeText(open []question.Question) string {
	var clauses, asked []string
	for _, o := range f.stop().Objects {
		if clause := advice.Describe(o); clause != "" {
			clauses = append(clauses, clause)
		}
	}
	for _, q := range open {
		asked = append(asked, q.Name)
	}
	switch {
	case !slices.ContainsFunc(f.stop().Objects, question.IsAboutCreate):
	case len(asked) > 0:
		clauses = append(clauses, "it asks about "+Some(asked))
	default:
		clauses = append(clauses, "it had a question, which has been answered")
	}
	if more := f.stop().More - len(f.inJournal(f.isOnlyInLog)); more > 0 {
		clauses = append(clauses, fmt.Sprintf("it names %d more %s", more, plural.Of("object", more)))
	}
	return strings.Join(clauses, "; ")
}

// message returns the first line of a run's message. For a failed run, it puts the addresses of the failed resources in
// front, unless the line names them.
func (f Facts) message(r *history.Run) string {
	line, _, _ := strings.Cut(strings.TrimSpace(f.judged(r).Outcome.Message), "\n")
	if r.Plain == nil {
		line = advice.WithoutWaysToApprove(line)
	}
	// Older launchers have stored the Job controller's clause about its pod failure policy, which tells a person
	// nothing.
	isAboutPolicy := func(clause string) bool { return strings.Contains(clause, jobmark.PolicyMatched) }
	line = strings.Join(slices.DeleteFunc(strings.Split(line, "; "), isAboutPolicy), "; ")
	var failed []string
	for _, resource := range f.failedResources(r) {
		if !strings.Contains(line, resource.Address) {
			failed = append(failed, resource.Address)
		}
	}
	if len(failed) == 0 || r.Outcome != string(launch.Failed) {
		return line
	}
	return Some(failed) + ": " + line
}

func (f Facts) failedResources(r *history.Run) []result.ErrorResource {
	res := f.judged(r).Outcome.Result
	if res == nil || res.Error == nil {
		return nil
	}
	return res.Error.Resources
}

// progress returns a clause such as ", with 2 of 5 changes left". Like the runtime, it counts a replacement as two
// changes. It returns "" if the run was killed, has resumed an earlier plan, or has made none or all of its changes.
func (f Facts) progress(r *history.Run) string {
	res := f.judged(r).Outcome.Result
	if res == nil || res.Partial || res.Plan == nil || res.Plan.RestOf != "" || res.Changes == nil {
		return ""
	}
	all := res.Plan.Create + res.Plan.Update + res.Plan.Delete + 2*res.Plan.Replace
	left := all - res.Changes.Add - res.Changes.Change - res.Changes.Destroy
	if left <= 0 || left == all {
		return ""
	}
	return fmt.Sprintf(", with %d of %d changes left", left, all)
}

// cutOffUpdates returns the addresses whose update the stopped run has left unfinished. The stack's record may also
// have interrupted updates of older runs, which are left out.
func (f Facts) cutOffUpdates() []string {
	if f.Approvals == nil || !f.Run.CutOff() {
		return nil
	}
	hasLastApproval := f.Approvals.Last.ApprovedBy(f.approved(f.Run))
	return f.Approvals.Updates(func(u approval.Update) bool {
		return u.Began >= f.Run.Started.Unix() || (hasLastApproval && !u.InDoubt())
	})
}
