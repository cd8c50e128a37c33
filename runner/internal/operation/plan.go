package operation

import (
	"context"
	"fmt"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
)

// review reads the saved plan, reports it, and returns its changes if they are approved.
func (o *Operation) review(ctx context.Context, done map[string]step.Outcome) (changes []plan.Change, err error) {
	shown := &tfjson.Plan{}
	if done[step.Plan].Exit.Code != 0 {
		if shown, err = o.Steps.ShowPlan(ctx, o.Dir.Plan()); err != nil {
			return nil, err
		}
	}
	if o.Op == naming.Drift { // the plan decides: a runtime may also exit with 2 if nothing relevant changed
		d := plan.Drift(shown)
		o.Steps.Report.Drift(result.Drift{
			Detected: len(d.Resources) > 0, Create: d.Create, Update: d.Update, Replace: d.Replace, Delete: d.Delete, Resources: changesOf(d),
		}, done[step.Refresh].Output.Drifted)
		return nil, nil
	}
	s, hash := plan.Summarise(shown), ""
	if o.PlanKey != nil {
		hash, err = plan.Hash(shown, o.PlanKey)
	}
	o.Steps.Report.Plan(result.Plan{
		Hash: hash, Create: s.Create, Update: s.Update, Replace: s.Replace, Delete: s.Delete,
		OutputChanges: s.OutputChanges, Import: s.Import, Move: s.Move, Forget: s.Forget, Resources: changesOf(s),
	})
	if err != nil {
		return nil, failure.New(result.ReasonConfig, step.Plan, fmt.Errorf("hash of the plan: %w", err))
	}
	return s.Resources, o.Approval.check(s, hash)
}

func changesOf(s plan.Summary) []result.Change {
	changes := make([]result.Change, len(s.Resources))
	for i, c := range s.Resources {
		changes[i] = result.Change{Address: c.Address, Action: c.Action}
	}
	return changes
}

// Approval is what may be applied. The fields are the options of the same name.
type Approval struct {
	GuardDeletes                             bool
	ExpectPlan, InputsHash, AllowDeletesHash string
}

// check returns an error if the plan is not approved. Nothing has been changed at that point.
func (a Approval) check(s plan.Summary, hash string) error {
	if a.ExpectPlan != "" && hash != a.ExpectPlan {
		hint := "review the new plan and approve it"
		if len(s.Resources) == 0 && s.OutputChanges == 0 {
			hint = "the new one has no changes: the approved ones are already done or undone, " +
				"or this run has different inputs"
		}
		return &failure.Error{Kind: result.KindPlanChanged, Step: "plan",
			Err: fmt.Errorf("the plan has the hash %s, but %s was approved: %s", hash, a.ExpectPlan, hint)}
	}
	allowed := a.AllowDeletesHash != "" && a.AllowDeletesHash == a.InputsHash
	if a.GuardDeletes && s.Destructive() && !allowed {
		return a.blocked(s)
	}
	return nil
}

// blocked returns the failure for a plan that contains guarded deletes.
func (a Approval) blocked(s plan.Summary) *failure.Error {
	hint := "allow them for these inputs with --allow-deletes-hash " + a.InputsHash
	if a.InputsHash == "" {
		hint = "approve this plan by its hash: --op plan prints it, --expect-plan applies it, without --guard-deletes; " +
			"or allow deletes for these inputs: --inputs-hash and --allow-deletes-hash with the same text"
	}
	f := &failure.Error{Kind: result.KindBlocked, Step: "plan",
		Err: fmt.Errorf("the plan deletes %d and replaces %d resources, and deletes are guarded: nothing was changed; %s", s.Delete, s.Replace, hint)}
	for _, c := range s.Resources {
		if c.Action == plan.Delete || c.Action == plan.Replace {
			f.Resources = append(f.Resources, result.ErrorResource{Address: c.Address, Summary: c.Action})
		}
	}
	return f
}
