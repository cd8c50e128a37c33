package doctor

import (
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// ofUpdates returns the findings about interrupted updates: those that an apply is waiting for, and those that nothing
// has confirmed. It adds the findings of [Observed.ofActions].
func (s Observed) ofUpdates() (all []Finding) {
	if s.Approvals == nil || s.gone() {
		return nil
	}
	awaited := s.Approvals.Updates(func(u approval.Update) bool { return u.Wait == approval.Awaited })
	if len(awaited) > 0 {
		all = append(all, s.ofWait(next.Some(awaited)))
	}
	for _, at := range s.Approvals.Updates(approval.Update.InDoubt) {
		f := Finding{Level: Note, Text: "the update of " + at + " was interrupted, and nothing shows that it has succeeded"}
		if !s.hasIncident() { // the finding for a stopped run has the only advice to follow
			f = f.with(do("once you have checked it:", s.command("state recover", "--dismiss", shell.Quote(at))))
		}
		all = append(all, f)
	}
	return append(all, s.ofActions()...)
}

// ofActions returns a finding for each Terraform action that was not seen to succeed. It returns none while an apply is
// running, whose actions may just not have ended, or if [Observed.Incident] already gives advice.
func (s Observed) ofActions() (all []Finding) {
	isRunning := s.Lock.Verdict == lock.Alive
	if s.hasIncident() || isRunning {
		return nil
	}
	for _, a := range s.Approvals.Actions {
		f := Finding{Level: Note, Text: a.Action + " of " + a.Resource + " was not seen to succeed, and stops each apply that does not invoke it again"}
		all = append(all, f.with(do("once you have checked it:", s.command("state recover", "--dismiss", shell.Quote(a.Action)))))
	}
	return all
}

func (s Observed) ofWait(resources string) Finding {
	const why = ", whose update was interrupted"
	i := slices.IndexFunc(s.Runs, func(r launch.Run) bool { return !r.Finished && r.Op == naming.Apply })
	if i < 0 { // the waiting apply is a user's own Job, or has been evicted since
		return Finding{Level: Note, Text: "an apply has begun to wait for " + resources + why}
	}
	f := Finding{Level: Note, Text: s.Runs[i].Name + " waits for " + resources + why}
	if s.Runs[i].Owner.UID != "" { // a controller's Job
		return f
	}
	return f.with(do("to give up that wait:", s.command("launch cancel")))
}
