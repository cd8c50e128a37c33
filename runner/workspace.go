package runner

import (
	"cmp"
	"errors"

	"github.com/captf/captf-runner/internal/statecmd"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/input"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// guardWorkspace keeps a local run from deleting what was applied for another workspace. Whoever
// approves a plan has seen its deletes.
func (p *project) guardWorkspace(o Options) (err error) {
	if p.workspace, err = p.results.Home.Workspace(input.Getenv(p.host.Environ, "TF_WORKSPACE"), cmp.Or(o.Config, o.Module)); err != nil {
		return err
	}
	switch {
	case !p.workspace.Switched() || o.ExpectPlan != "":
	case o.Op == naming.Apply:
		p.request.Approval.GuardDeletes = true
	case o.Op == naming.Destroy, p.request.Exec.Edits:
		return &failure.Error{Kind: result.KindBlocked, Err: p.workspace.Refusal()}
	}
	return nil
}

// claimWorkspace comes before an apply or an import, which may be killed after it has added something.
// One that has switched must get past its guard first.
func (p *project) claimWorkspace() error {
	if p.request.Op != naming.Apply && p.request.Exec.Name != statecmd.Import || p.workspace.Switched() {
		return nil
	}
	return p.workspace.Record()
}

// settleWorkspace follows a run that ended with err. A targeted run has left resources of the earlier
// workspace alone, so these stay guarded.
func (p *project) settleWorkspace(err error) {
	f, failed := errors.AsType[*failure.Error](err)
	switch {
	case failed && f.Kind == result.KindBlocked && p.workspace.Switched():
		f.Err = p.workspace.Refusal()
	case err != nil || p.server == nil || len(p.steps.Args.Targets) > 0:
	case p.request.Op == naming.Destroy:
		p.workspace.Forget()
	case p.request.Op == naming.Apply && p.workspace.Switched():
		if err := p.workspace.Record(); err != nil {
			p.steps.Console.Warn("the next apply guards its deletes too", "error", err)
		}
	}
}
