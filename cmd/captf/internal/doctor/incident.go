package doctor

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
)

// hasIncident reports whether a run has stopped that a person has to launch again. That run gets one finding, and its
// Jobs, its stale lock and its journal get no advice of their own.
func (s Observed) hasIncident() bool {
	return s.Stopped != nil && !s.Stopped.Managed() && !s.isForgotten(s.Stopped.Latest())
}

// isForgotten reports whether captf state forget has removed the state since the run r. Repeating that run would create
// everything again.
func (s Observed) isForgotten(r *history.Run) bool {
	return s.Forgotten != "" && !r.Started.After(s.ForgottenAt)
}

// InterruptedAlone returns the last run if it was interrupted, and the history shows no stopped run to continue. Nobody
// will repeat the returned run unless a person does. The result is nil if the run was cancelled or belongs to a
// controller, if it is a user's own Job, or if a state has to be restored first.
func (s Observed) InterruptedAlone() *launch.Run {
	if s.Stopped != nil || s.Summary.Waits == history.Restore || len(s.Runs) == 0 || s.lastIsPlain() {
		return nil
	}
	last := &s.Runs[len(s.Runs)-1]
	if last.Outcome == nil || last.Outcome.Verdict != launch.Interrupted || last.Owner.UID != "" || last.Outcome.Reason == jobmark.ReasonCancelled {
		return nil
	}
	return last
}

// covers reports whether the run r is part of the finding of [Observed.Incident], and so needs no finding of its own.
func (s Observed) covers(r launch.Run) bool {
	return s.hasIncident() && s.Stopped.Includes(string(r.UID))
}

func (s Observed) step() next.Step {
	return s.Stopped.Step(next.Words{Captf: s.Captf, Stack: s.Name + " -n " + s.Object.Namespace, Now: s.Now, Inspect: s.inspect, PodLog: s.podLog})
}

// Incident returns the finding for a run that a person has to launch again, or false if there is none.
func (s Observed) Incident() (Finding, bool) {
	if !s.hasIncident() {
		return Finding{}, false
	}
	step := s.step()
	f := Finding{Area: "job", Level: Problem, Next: step.Line(), Steps: step.Parts, story: step.Story}
	if step.Waits == "" { // such as a drift check, which leaves nothing unfinished
		f.Level = Note
	}
	sentences := slices.Clone(step.Story)
	for _, p := range step.Parts {
		text, introduces := strings.CutSuffix(p.Text, ":")
		if introduces {
			text += "."
		}
		sentences = append(sentences, text)
	}
	f.Text = strings.Join(sentences, " ")
	// Point to captf state recover if there are questions, or if the advice has only alternatives. For a user's own Job
	// an empty Next does not mean that: no command creates such a Job again.
	needsChoice := len(step.Asks) > 0 || (f.Next == "" && s.Stopped.Latest().Plain == nil)
	if needsChoice {
		f.Next = s.command("state recover")
	}
	return f, true
}

// inspect returns the command that shows why a run has failed. A run that never started has only events.
func (s Observed) inspect(r launch.Run) string {
	if r.Outcome.Result == nil && r.Outcome.Untouched {
		return s.events(r)
	}
	return s.afterFailure(r, *r.Outcome).Commands[0]
}
