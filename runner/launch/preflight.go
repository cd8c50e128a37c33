package launch

import (
	"cmp"
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/internal/kube/secret/core"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/event"
	"github.com/captf/captf-runner/runner/naming"
)

const eventPreflight event.Reason = "CheckBeforeRun"

// passesPreflight applies the checks of package preflight to the Job that [Launcher.Reconcile] is about to create. It
// reports whether the Job may start. One check searches the whole namespace for another state with the same resources.
// That is expensive, so the checks come only after [Launcher.MaxRunning] has admitted the Job.
func (p *pass) passesPreflight(ctx context.Context, o Order) (bool, error) {
	if p.schedule == nil {
		return true, nil
	}
	run := preflight.Run{
		By: preflight.Controller, Stack: p.id, Op: o.Desired.Op, Scope: *cmp.Or(o.Desired.Scope, &naming.Scope{}),
		Approved: history.IsApproval(o.Desired.Approval.ExpectPlan), OwnBackend: o.Template.OwnBackend, Captf: "captf",
	}
	facts, err := p.gatherFacts(ctx, run)
	if err != nil {
		return false, err
	}
	refusal, warnings := preflight.Check(run, facts)
	if refusal != nil { // only the rule about shared objects refuses a controller's Job
		p.decide(*refuse(ReasonSharedObjects, "%s", refusal.Text))
		return false, nil
	}
	for _, w := range warnings {
		if err := p.events(Run{}).Send(ctx, w.Text, event.New(eventPreflight, "%s", w.Text)); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (p *pass) gatherFacts(ctx context.Context, run preflight.Run) (f preflight.Facts, err error) {
	suffix := naming.Suffix(p.id)
	if run.Needs(preflight.SharedObjects) && p.seen.State.resources() > 0 {
		f.Twin, err = preflight.FindTwin(ctx, core.Each(p.Launcher.Clients.Secrets), suffix)
		return f, err
	}
	if !run.Needs(preflight.ForgottenName) || !p.seen.State.empty() {
		return f, nil
	}
	err = core.Each(p.Clients.Secrets)(ctx, naming.LabelCopySuffix+"="+suffix, func(s *secret.Secret) { f.Forgotten.Note(s.ObjectMeta) })
	if err != nil {
		return f, fmt.Errorf("list the backups: %w", err)
	}
	if !f.Forgotten.At.IsZero() {
		past, _ := p.histories().Read(ctx, suffix) // if the history cannot be read, the warning is given
		f.Forgotten.Empty, f.Forgotten.Runs = true, past.Runs
	}
	return f, nil
}
