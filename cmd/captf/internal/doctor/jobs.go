package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// ofJobs returns the findings about Jobs: the last one, all running ones, and those whose state is still not saved. It
// adds what is left to do after drift checks, plans and interrupted updates.
func (s Observed) ofJobs() []Finding {
	if len(s.Runs) == 0 && !s.lastIsPlain() {
		return slices.Concat([]Finding{{Level: Fine, Text: "none"}}, s.ofOpenWork(), s.ofUpdates())
	}
	later := slices.Concat(s.ofGoneSuccess(), s.ofPlainRun())
	var all []Finding
	for i, r := range s.Runs {
		if s.covers(r) {
			continue
		}
		isUnsaved := launch.Unsaved(s.Runs, i)
		wasUnsaved := r.Outcome != nil && r.Outcome.Verdict == launch.StateUnsaved && !r.Outcome.Recoverable()
		isLast := i == len(s.Runs)-1 && len(later) == 0 && !s.lastIsPlain()
		switch {
		case !r.Finished:
			all = append(all, s.running(r))
		case isLast && wasUnsaved && !isUnsaved:
			all = append(all, Finding{Level: Fine, Text: r.Name + " could not save its state, but a restore has succeeded since"})
		case isLast, isUnsaved:
			all = append(all, s.ended(r))
		}
	}
	return slices.Concat(all, later, s.ofOpenWork(), s.ofUpdates(), s.ofModuleError())
}

// ofModuleError returns a note that suggests captf debug, if the last run has failed with an error of the configuration
// or of a provider. Debugging is optional, so the command is in the note's text and not in its Next.
func (s Observed) ofModuleError() []Finding {
	last := s.Summary.Last
	if last == nil || (last.Reason != string(result.ReasonConfig) && last.Reason != string(result.ReasonProvider)) {
		return nil
	}
	return []Finding{{Level: Note, Text: "`" + s.command("debug") + "` repeats its plan on your machine, on a copy of the state"}}
}

// running is the finding for an unfinished Job.
func (s Observed) running(r launch.Run) Finding {
	namespace := s.Object.Namespace
	if s.Stopping[r.Name] {
		return Finding{Level: Note, Text: r.Name + " is stopping: its pod has been told to save the state and to end", Next: s.outcome(r)}
	}
	for _, p := range r.Pods {
		if p.Waiting != "" {
			return Finding{Level: Problem, Text: fmt.Sprintf("%s does not start: pod %s: %s: %s", r.Name, p.Name, p.Waiting, p.Message),
				Next: fmt.Sprintf("%s describe pod -n %s %s", s.Kubectl, namespace, p.Name)}
		}
	}
	if len(r.Pods) == 0 {
		return Finding{Level: Note, Text: r.Name + " has no pod", Next: fmt.Sprintf("%s describe job -n %s %s", s.Kubectl, namespace, r.Name)}
	}
	return Finding{Level: Fine, Text: r.Name + " runs", Next: s.logs(r)}
}

func (s Observed) logs(r launch.Run) string {
	if id, isGone := s.Gone[r.Name]; isGone && !r.ByCAPTF { // the Jobs of CAPTF's controller save no log
		return s.command("logs", shell.Quote(id))
	}
	return fmt.Sprintf("%s logs -n %s job/%s", s.Kubectl, s.Object.Namespace, r.Name)
}

// outcome returns the command that shows how a Job ended. It works even if the pod is gone.
func (s Observed) outcome(r launch.Run) string {
	if r.ByCAPTF {
		return fmt.Sprintf("%s describe job -n %s %s", s.Kubectl, s.Object.Namespace, r.Name)
	}
	return fmt.Sprintf("%s launch attach -n %s %s", s.Captf, s.Object.Namespace, r.Name)
}

// describe says in one line how a Job ended.
func describe(job string, o launch.Outcome) string {
	text := job + ": " + string(o.Verdict)
	if o.Reason != "" {
		text += " (" + o.Reason + ")"
	}
	if message, _, _ := strings.Cut(strings.TrimSpace(o.Message), "\n"); message != "" {
		text += ": " + message
	}
	return text
}

// ended is the finding for a finished Job.
func (s Observed) ended(r launch.Run) Finding {
	o := *cmp.Or(r.Outcome, &launch.Outcome{})
	text := describe(r.Name, o)
	switch o.Verdict {
	case launch.Succeeded:
		return Finding{Level: Fine, Text: text}
	case launch.StateUnsaved:
		return s.stateUnsaved(r, o, text)
	case launch.Blocked, launch.PlanChanged:
		if o.Result.Declined() {
			return Finding{Level: Fine, Text: r.Name + ": " + o.Message}
		}
		if o.Verdict == launch.PlanChanged && o.Result != nil && history.NothingToApprove(o.Result.Plan) {
			return Finding{Level: Note, Text: text}
		}
		return Finding{Level: Problem, Text: text + "; a person has to approve its plan", Next: s.logs(r)}
	case launch.Interrupted:
		return s.interrupted(r, o, text)
	}
	return Finding{Level: Problem, Text: text}.with(s.afterFailure(r, o))
}

// stateUnsaved is the finding for a Job that could not save its state. Nothing else may run after that Job, unless it
// has left a journal from which the next run recovers.
func (s Observed) stateUnsaved(r launch.Run, o launch.Outcome, text string) Finding {
	f := Finding{Level: Problem, Text: text + "; restore its state before running anything else", Next: s.command("state rescue")}
	switch res := o.Result; {
	case o.Recoverable():
		return Finding{Level: Note, Text: text + "; the next apply or destroy recovers what it can", Next: s.command("state recover")}
	case advice.WasOvertaken(o.Message):
		f.Text = text + "; then delete the Job"
	case o.StateTooLarge():
		f.Text = text + "; the state is too large for a Secret, so a restore would fail too: make it smaller or store it elsewhere before running anything else"
	case res == nil || res.State == nil:
	case res.State.Where == "" && res.Unsaved != nil:
		f.Text, f.Next = text+"; run nothing else until they are imported or deleted; then delete the Job", s.logs(r)
	case res.State.Saved == result.SavedLost:
		f.Text, f.Next = text+"; run nothing else until the resources that only this Job knew of are imported or deleted; then delete the Job", s.outcome(r)
	}
	return f
}

// tooLarge reports whether a Job could not save its state because of its size, and nothing was
// restored since.
func (s Observed) tooLarge() bool {
	for i, r := range s.Runs {
		if r.Outcome != nil && launch.Unsaved(s.Runs, i) && r.Outcome.StateTooLarge() {
			return true
		}
	}
	return false
}

// interrupted is the finding for an interrupted Job. Its pod is usually gone, and the log with it.
func (s Observed) interrupted(r launch.Run, o launch.Outcome, text string) Finding {
	switch {
	case r.Owner.UID != "" && o.Result == nil && o.Untouched:
		return Finding{Level: Note, Text: text + "; it had not started; it will be retried", Next: s.events(r)}
	case r.Owner.UID != "":
		return Finding{Level: Note, Text: text + "; it will be retried", Next: s.outcome(r)}
	}
	return Finding{Level: Note, Text: text}
}

func (s Observed) events(r launch.Run) string {
	return fmt.Sprintf("%s get events -n %s --sort-by=.lastTimestamp | grep %s", s.Kubectl, s.Object.Namespace, r.Name)
}

// afterFailure returns the next step for the reason of a failure.
func (s Observed) afterFailure(r launch.Run, o launch.Outcome) next.Part {
	describeJob := fmt.Sprintf("%s describe job -n %s %s", s.Kubectl, s.Object.Namespace, r.Name)
	switch o.Reason {
	case string(result.ReasonLocked):
		return do("", s.command("lock show"))
	case string(result.ReasonStateDamaged), string(result.ReasonStateTooLarge):
		return do("", s.command("state show"))
	case string(result.ReasonRecovery):
		return do("", s.command("state recover"))
	case string(result.ReasonRBAC):
		return do("", s.Kubectl+" get rolebinding -n "+s.Object.Namespace+" -o wide")
	case string(result.ReasonQuota):
		return do("", s.Kubectl+" describe quota -n "+s.Object.Namespace)
	case launch.ReasonEvicted:
		return do("raise the limit that the message names:", describeJob)
	case launch.ReasonOOMKilled:
		return do("raise the memory limit:", describeJob)
	}
	return do("", s.logs(r))
}

// isOvertaken reports whether a run's error says that the named rescue set must not be restored, because another run
// has written the state meanwhile.
func (s Observed) isOvertaken(set string) bool {
	says := func(message string) bool {
		return advice.WasOvertaken(message) && strings.Contains(message, "/"+set+":")
	}
	return slices.ContainsFunc(s.History.Runs, func(r history.Run) bool { return says(r.Message) }) ||
		slices.ContainsFunc(s.Runs, func(r launch.Run) bool { return r.Outcome != nil && says(r.Outcome.Message) })
}
