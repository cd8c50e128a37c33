package doctor

import (
	"cmp"
	"fmt"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// lastIsPlain reports whether the stack's last run is a Job that the user has created from a manifest. Only the history
// knows such a run, and s.Runs lacks it.
func (s Observed) lastIsPlain() bool { return s.Summary.Last != nil && s.Summary.Last.Plain != nil }

// isStandalone reports whether the stack is applied by the user's own Jobs. It goes by the last apply if there is one,
// because such Jobs may also just run drift checks on a stack that a launcher applies.
func (s Observed) isStandalone() bool {
	run := cmp.Or(s.Summary.Applied, s.Summary.Unfinished, s.Summary.Last)
	return run != nil && run.Plain != nil
}

// pullAndPush returns the command that restores a backup or a rescue set without a Job.
func (s Observed) pullAndPush(c backup.Set) string {
	command := s.pull(c.Name) + " | " + s.command("state push", "- --force")
	if c.Size > state.ChunkSize {
		command += " --runtime terraform"
	}
	return command
}

// ofPlainRun returns the finding for the last run, if that is a user's own Job and [Observed.Incident] does not cover
// it.
func (s Observed) ofPlainRun() []Finding {
	r := s.Summary.Last
	if !s.lastIsPlain() || (s.hasIncident() && s.Stopped.Includes(r.UID)) {
		return nil
	}
	o := launch.Outcome{Verdict: launch.Verdict(r.Outcome), Reason: r.Reason, Message: r.Message}
	f := Finding{Level: Problem, Text: describe(r.Name(), o), Next: s.podLog(r.Plain.Pod)}
	switch {
	case r.Stopping():
		f.Level, f.Text = Note, r.Name()+" is stopping: its pod has been told to save the state and to end"
	case r.Reason == history.ReasonRunnerEnded:
		f.Text = fmt.Sprintf("%s has died, but a sidecar keeps its pod %s running, and every other run waits for that pod", r.Name(), r.Plain.Pod)
		f = f.with(do("delete the pod, without --force:", fmt.Sprintf("%s delete pod -n %s %s", s.Kubectl, s.Object.Namespace, shell.Quote(r.Plain.Pod))))
	case r.Outcome == history.Running:
		f.Level, f.Text = Fine, r.Name()+" runs"
	// [Observed.ofOpenWork] has a note about this drift. That is all there is to say, even if --fail-on-drift has
	// failed the Job.
	case hasFoundDrift(r) && s.Summary.Check == r:
		return nil
	case hasFoundDrift(r):
		f = s.foundDrift(r)
	case o.Verdict == launch.Succeeded, r.Reason == string(result.ReasonDeclined):
		f.Level, f.Next = Fine, ""
	case o.Verdict == launch.Interrupted, r.Outcome == history.Unknown, o.Verdict == launch.PlanChanged && history.NothingToApprove(r.Plan):
		f.Level, f.Next = Note, ""
	case r.Refused():
		f.Text += "; a person has to approve its plan"
	case r.NeedsRestore():
		f.Text += "; restore its state before running anything else"
		f.Next = s.command("state rescue")
	case s.Forgotten == "": // After captf state forget, advise no new Job, which would create everything again.
		f = f.with(do("", f.Next), do("remove the cause, and create the Job again"))
	}
	return []Finding{f}
}

func (s Observed) podLog(pod string) string {
	if id, isGone := s.Gone[pod]; isGone {
		return s.command("logs", shell.Quote(id))
	}
	return fmt.Sprintf("%s logs -n %s %s", s.Kubectl, s.Object.Namespace, shell.Quote(pod))
}
