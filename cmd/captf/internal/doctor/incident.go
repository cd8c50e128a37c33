package doctor

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/cli/next"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
)

// hasIncident reports whether a run has stopped that a person has to launch again. It gets one finding, which stands
// for its Jobs, its stale lock and its journal too.
func (s Observed) hasIncident() bool {
	return s.Stopped != nil && !s.Stopped.Managed() && !s.isForgotten(s.Stopped.Latest())
}

// isForgotten reports whether the state of a run was given up since. To repeat that run would create everything again.
func (s Observed) isForgotten(r *history.Run) bool {
	return s.Forgotten != "" && !r.Started.After(s.ForgottenAt)
}

// InterruptedAlone returns the last run if it is no incident of the stack, but was interrupted, and nothing will repeat it.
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

// covers reports whether the incident's finding stands for this run.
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
	needsChoice := len(step.Asks) > 0 || (f.Next == "" && s.Stopped.Latest().Plain == nil) // no command creates a plain Job again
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
