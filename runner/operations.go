package runner

import (
	"context"
	"fmt"
	"os"
	"runtime/debug"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// operate runs the steps of the operation, see "Steps" in spec/runner.md.
func (r *run) operate(ctx context.Context) error {
	if err := r.initialise(ctx); err != nil {
		return err
	}
	if err := r.forceUnlock(ctx); err != nil {
		return err
	}
	if err := r.pushKept(ctx); err != nil {
		return err
	}
	r.takenOver()
	r.settleEarlier(ctx)
	if err := r.inspectModules(ctx); err != nil {
		return err
	}
	switch r.opts.Op {
	case naming.Apply:
		if r.opts.GuardDeletes || r.opts.ExpectPlan != "" {
			return r.applyApproved(ctx)
		}
		return r.change(ctx, step{name: "apply", locks: true, changes: true, args: runtime.Args.Apply})
	case naming.Destroy:
		return r.change(ctx, step{name: "destroy", locks: true, changes: true, args: runtime.Args.Destroy})
	case naming.Refresh:
		return r.refresh(ctx)
	case naming.Drift:
		return r.drift(ctx)
	case naming.Plan:
		return r.plan(ctx)
	default:
		return r.restore(ctx)
	}
}

// change runs a step that changes resources.
func (r *run) change(ctx context.Context, s step) error {
	d, err := r.step(ctx, s)
	if err != nil {
		return err
	}
	r.report.outputs = d.output.Outputs
	if c := d.output.Counts; c != nil {
		r.report.Changes = &result.Changes{Add: c.Add, Change: c.Change, Destroy: c.Remove, Import: c.Import}
	}
	return nil
}

func (r *run) refresh(ctx context.Context) error {
	d, err := r.step(ctx, step{name: stepRefresh, locks: true, args: runtime.Args.RefreshOnly})
	if err == nil {
		r.report.drifted = d.output.Drifted
	}
	return err
}

// drift updates the state and then plans without another refresh. Whether there is drift is
// determined from the plan, because a runtime may also exit with 2 if nothing relevant changed.
func (r *run) drift(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	shown, err := r.makePlan(ctx, false)
	if err != nil {
		return err
	}
	d := plan.Drift(shown.plan)
	r.report.Drift = &result.Drift{
		Detected: len(d.Resources) > 0,
		Create:   d.Create, Update: d.Update, Replace: d.Replace, Delete: d.Delete,
		Resources: changesOf(d),
	}
	return nil
}

func (r *run) plan(ctx context.Context) error {
	shown, err := r.makePlan(ctx, true)
	if err != nil {
		return err
	}
	return r.describe(shown)
}

// applyApproved makes a plan, compares it with what was approved, and applies exactly that plan.
// One without changes is applied too: that saves what the refresh found, and encrypts the state if
// the root now asks for it.
func (r *run) applyApproved(ctx context.Context) error {
	shown, err := r.makePlan(ctx, true)
	if err != nil {
		return err
	}
	if err := r.describe(shown); err != nil {
		return err
	}
	if err := r.approve(shown.summary); err != nil {
		return err
	}
	// Reading a plan of 20 MiB takes 100 MiB, which the runtime and its providers now need more.
	shown.plan = nil
	debug.FreeOSMemory()
	saved := func(a runtime.Args) []string { return a.ApplyPlan(r.work.plan()) }
	return r.change(ctx, step{name: "apply", locks: true, changes: true, planned: shown.summary.Resources, args: saved})
}

// approve returns an error if the plan is not approved. Nothing has been changed at that point.
func (r *run) approve(s plan.Summary) error {
	if r.opts.ExpectPlan != "" && r.report.Plan.Hash != r.opts.ExpectPlan {
		wayOut := "review the new plan and approve it"
		if len(s.Resources) == 0 && s.OutputChanges == 0 {
			wayOut = "the new one has no changes: the approved ones are already done or undone, " +
				"or this run has different inputs"
		}
		return &failure{kind: result.KindPlanChanged, step: "plan",
			err: fmt.Errorf("the plan has the hash %s, but %s was approved: %s", r.report.Plan.Hash, r.opts.ExpectPlan, wayOut)}
	}
	allowed := r.opts.AllowDeletesHash != "" && r.opts.AllowDeletesHash == r.opts.InputsHash
	if r.opts.GuardDeletes && s.Destructive() && !allowed {
		return r.blocked(s)
	}
	return nil
}

// blocked returns the failure for a plan that contains guarded deletes.
func (r *run) blocked(s plan.Summary) *failure {
	wayOut := "allow them for these inputs with --allow-deletes-hash " + r.opts.InputsHash
	if r.opts.InputsHash == "" {
		wayOut = "approve this plan by its hash: --op plan prints it, --expect-plan applies it, without --guard-deletes; " +
			"or allow deletes for these inputs: --inputs-hash and --allow-deletes-hash with the same text"
	}
	f := &failure{kind: result.KindBlocked, step: "plan",
		err: fmt.Errorf("the plan deletes %d and replaces %d resources, and deletes are guarded: nothing was changed; %s", s.Delete, s.Replace, wayOut)}
	for _, c := range s.Resources {
		if c.Action == plan.Delete || c.Action == plan.Replace {
			f.resources = append(f.resources, result.ErrorResource{Address: c.Address, Summary: c.Action})
		}
	}
	return f
}

// removeInputs removes the files that contain inputs and outputs: the saved plan, the state of a
// restore, and the copies of what the flags gave.
func (r *run) removeInputs() {
	if r.inputs.module == nil {
		return // nothing was written, and the directory may be another run's
	}
	for _, file := range append(r.inputs.private, r.work.plan(), restoreFile(r.work)) {
		if err := os.Remove(file); err != nil && !os.IsNotExist(err) {
			r.log.Warn("a file that contains secrets could not be removed", "error", err)
		}
	}
}
