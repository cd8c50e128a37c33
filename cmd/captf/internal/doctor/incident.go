package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// incident is an apply or a destroy that a person has to launch again. It gets one finding, which stands for its Job, its
// stale lock and its journal too.
type incident struct {
	launch.Run
	Details
	// later has the runs since.
	later []launch.Run
}

// incident returns nil if there is none, or if it is not a person's turn to launch.
func (s Observed) incident() *incident {
	busyOrManaged := func(r launch.Run) bool { return !r.Finished || r.Owner.UID != "" }
	if slices.ContainsFunc(s.Runs, busyOrManaged) || s.Summary.Waits == history.Restore || s.RunsErr != nil {
		return nil
	}
	i := s.lastCutOff()
	unfinished := s.Summary.Unfinished
	if unfinished != nil {
		i = max(i, slices.IndexFunc(s.Runs, func(r launch.Run) bool { return string(r.UID) == unfinished.UID }))
	}
	if i >= 0 {
		return &incident{Run: s.Runs[i], Details: s.Details[s.Runs[i].Name], later: s.Runs[i+1:]}
	}
	if unfinished == nil {
		return nil
	}
	return s.incidentWithoutJob(*unfinished)
}

// lastCutOff returns the index of the newest apply or destroy if it was cut off and still matters, or else -1.
func (s Observed) lastCutOff() int {
	for i, r := range slices.Backward(s.Runs) {
		if r.Op != naming.Apply && r.Op != naming.Destroy || r.Outcome == nil || refused(r) {
			continue
		}
		halfDestroyed := r.Op == naming.Destroy && !r.Outcome.Untouched
		if cutOff(*r.Outcome) && (i == len(s.Runs)-1 || halfDestroyed) {
			return i
		}
		break
	}
	return -1
}

func cutOff(o launch.Outcome) bool {
	return o.Verdict == launch.Interrupted || o.Reason == launch.ReasonKilled || o.Reason == launch.ReasonOOMKilled
}

func refused(r launch.Run) bool {
	return r.Outcome != nil && (r.Outcome.Verdict == launch.PlanChanged || r.Outcome.Verdict == launch.Blocked)
}

// incidentWithoutJob goes by the history, which knows only that an apply had targets, and not which.
func (s Observed) incidentWithoutJob(apply history.Run) *incident {
	in := &incident{Details: Details{Record: apply}, Run: launch.Run{
		Name: apply.Job, Job: naming.Job{Op: apply.Op},
		Outcome: &launch.Outcome{Verdict: launch.Verdict(apply.Outcome), Reason: apply.Reason, Message: apply.Message, Unfinished: true},
	}}
	if apply.Targeted {
		in.Scope = &naming.Scope{Targets: []string{"ADDRESS"}}
	}
	in.later = slices.DeleteFunc(slices.Clone(s.Runs), func(r launch.Run) bool { return !r.CreatedAt.After(apply.Started) })
	return in
}

// covers reports whether the incident's finding stands for this run. The incident may be nil.
func (in *incident) covers(r launch.Run) bool {
	if in == nil {
		return false
	}
	wasRefused := r.Op == in.Op && r.Outcome != nil && r.Outcome.Verdict == launch.PlanChanged
	return wasRefused || r.Name == in.Name && r.UID == in.UID
}

// Incident returns the finding for an apply or a destroy that a person has to launch again, or false if there is none.
func (s Observed) Incident() (Finding, bool) {
	in := s.incident()
	if in == nil {
		return Finding{}, false
	}
	f := Finding{Level: Note}
	if in.Outcome.Verdict == launch.Failed {
		f.Level = Problem
	}
	step := s.nextStep(in)
	facts := []string{describe(in.Name, *in.Outcome), in.origin(), s.hazard(in)}
	untracked := s.untracked()
	if untracked != "" {
		f.Level = Problem
		facts = append(facts, untracked)
		step.look = append(step.look, s.command("state recover"))
	}
	f.Text = strings.Join(slices.DeleteFunc(append(facts, step.text), func(fact string) bool { return fact == "" }), "; ")
	f.Next = step.next()
	return f, true
}

// origin says who has launched the run, and from what.
func (in *incident) origin() string {
	r := in.Record
	if r.Who == "" && !in.Outcome.Unfinished {
		return ""
	}
	text := "the " + string(in.Op) + " that " + cmp.Or(r.Who, "somebody") + " launched"
	if in.Command != nil && in.Command.Value("file") != "" {
		text += " from the folder " + in.Command.Value("file")
	}
	if r.Commit != "" {
		text += " at commit " + r.Commit
	}
	if r.LocalChanges {
		text += " with local changes"
	}
	return text + " is unfinished"
}

// hazard says what a person has to do before the run is repeated, or is empty.
func (s Observed) hazard(in *incident) string {
	h := s.hazards(in)
	switch {
	case h == nil && cutOff(*in.Outcome) && !in.Outcome.Untouched:
		return "if the root has provisioners, first check that they can run again"
	case h == nil:
		return ""
	}
	var checks []string
	if h.Provisioners != "" {
		checks = append(checks, "a provisioner of "+h.Provisioners+" may have been cut off, so first check that it can run again")
	}
	if h.WriteOnly != "" {
		checks = append(checks, h.WriteOnly+" share a generated secret that only some may have got, so first raise the version of that write-only argument in all of them")
	}
	return strings.Join(checks, "; ")
}

// hazards returns nil if they are not known. A retry that has not begun to change anything has not removed
// the hazards of the unfinished apply.
func (s Observed) hazards(in *incident) *handover.Hazards {
	if in.Op == naming.Apply && !in.Outcome.Unfinished && s.Summary.Unfinished != nil {
		return s.Details[s.Summary.Unfinished.Job].Hazards
	}
	return in.Hazards
}
