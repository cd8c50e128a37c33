package doctor

import (
	"errors"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// ofOpenWork returns the findings for what captf status shows too: drift, an unfinished apply, and a run that waits for
// a person.
func (s Observed) ofOpenWork() (all []Finding) {
	if hasFoundDrift(s.Summary.Check) {
		all = append(all, s.foundDrift(s.Summary.Check))
	}
	for _, err := range s.Unread {
		if !errors.Is(err, next.ErrJournal) { // the findings about the journal report that error
			all = append(all, Finding{Level: Problem, Text: err.Error()})
		}
	}
	f, found := s.Incident()
	if found {
		all = append(all, f)
	}
	if found && s.Summary.Incident != nil { // the finding for the stopped run covers everything below
		return all
	}
	// Only a note: the stack needs something else before the apply can be repeated.
	if apply := s.Summary.Unfinished; apply != nil {
		all = append(all, Finding{Level: Note, Text: apply.Name() + " has begun to change resources, and is unfinished until an apply succeeds"})
	}
	cause := s.Summary.Cause
	if cause == nil {
		return all
	}
	planned := cause.Op == naming.Plan && cause.Outcome == string(launch.Succeeded)
	isLast := len(s.Runs) > 0 && s.Runs[len(s.Runs)-1].Name == cause.Job
	if s.lastIsPlain() {
		isLast = s.Summary.Last.UID == cause.UID
	}
	switch {
	case s.Summary.Waits == history.Approval && planned:
		all = append(all, Finding{Level: Note, Next: s.command("plan show"), Text: fmt.Sprintf(
			"the plan of %s waits for approval: %s; hash %s", cause.Name(), cause.Plan.Summary(), cause.Plan.Hash)})
	case s.Summary.Waits == history.Recovery && planned:
		f := Finding{Level: Note, Next: s.command("launch recover"), Text: "the plan of " + cause.Name() + " " + advice.NoHash}
		if cause.Plain != nil {
			f = f.with(do("run a Job with --op=recover, and plan again"))
		}
		all = append(all, f)
	case isLast: // the last Job already has a finding of its own
	case s.Summary.Waits == history.Approval, s.Summary.Waits == history.Recovery:
		all = append(all, Finding{Level: Note, Next: s.whatHappened(cause), Text: fmt.Sprintf("%s has stopped, and waits for %s", cause.Name(), s.Summary.Waits)})
	}
	return all
}

func hasFoundDrift(check *history.Run) bool {
	return check != nil && check.Succeeded() && check.Drift != nil && check.Drift.Detected
}

func (s Observed) foundDrift(check *history.Run) Finding {
	d := check.Drift
	counts := result.Plan{Create: d.Create, Update: d.Update, Replace: d.Replace, Delete: d.Delete}
	f := Finding{Level: Note, Next: s.whatHappened(check), Text: check.Name() + " found drift, which an apply would undo: " + counts.Summary()}
	var undo string
	isRecorded := s.Summary.Applied != nil && s.Summary.Applied.Command != ""
	switch {
	case isRecorded && s.Summary.Unfinished != nil:
		return f // the recorded root is the one that has failed
	case isRecorded && !s.CanRepeat:
		text := "To undo it, apply the root with its variables."
		if fix := s.Summary.Hotfix; fix != nil {
			text = "The check had the inputs from before " + fix.Name() + ", which had --target, so it may show that change. Apply the inputs of that run without --target."
		}
		f.Steps = []next.Part{{Commands: []string{f.Next}, Role: next.Look}, {Text: text}}
		return f
	case isRecorded:
		undo = relaunch.Recorded().Line(s.Captf, s.Name+" -n "+s.Object.Namespace)
	case len(s.Conditions) > 0:
		undo = fmt.Sprintf("%s annotate workspace %s -n %s --overwrite %s=%s", s.Kubectl, s.Object.Name, s.Object.Namespace, launch.AnnotationApplyNow, shell.Quote(check.ID()))
	default:
		return f
	}
	f.Steps = []next.Part{{Commands: []string{f.Next}, Role: next.Look}, {Text: "To undo it:", Commands: []string{undo}, Role: next.Choice}}
	return f
}

// whatHappened returns a command that shows the outcome or the log of a run, even if its Job is gone.
func (s Observed) whatHappened(run *history.Run) string {
	i := slices.IndexFunc(s.Runs, func(r launch.Run) bool { return string(r.UID) == run.UID })
	if run.Plain != nil {
		return s.podLog(run.Plain.Pod)
	}
	if i < 0 {
		return s.command("logs", run.ID())
	}
	return s.outcome(s.Runs[i])
}
