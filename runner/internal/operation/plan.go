package operation

import (
	"context"
	"fmt"
	"slices"
	"time"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/planhash"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/review"
	"github.com/captf/captf-runner/runner/root"
	"github.com/captf/captf-runner/runner/runtime"
)

// Reviews keeps plans for people, and for a later run to compare its own with.
type Reviews interface {
	// Put returns the name by which a result refers to the review, if there is one.
	Put(context.Context, review.Review) (name string, err error)
	// Find returns nil unless it has the plan with this hash.
	Find(ctx context.Context, hash string) *review.Review
}

// review reads the saved plan and reports it. It returns an error unless the plan is approved.
func (o *Operation) review(ctx context.Context, planning step.Outcome) (s plan.Summary, err error) {
	changes := planning.Exit.Code != 0
	shown, digest, err := o.show(ctx, changes)
	if err != nil {
		return s, err
	}
	s = plan.Summarise(shown)
	doc := result.Plan{
		Create: s.Create, Update: s.Update, Replace: s.Replace, Delete: s.Delete, OutputChanges: s.OutputChanges,
		Import: s.Import, Move: s.Move, Forget: s.Forget, Actions: s.Actions, Resources: changesOf(s), JSON: digest,
	}
	hash, err := o.hash(shown)
	doc.Hash, doc.P2 = o.reported(hash)
	if o.Op == naming.Plan && o.Recovery.Due() {
		o.Steps.Console.Warn("this plan cannot be approved, because it lacks what a killed run has created: run the operation recover, and then plan again")
		if !o.AlwaysHash {
			doc.Hash, doc.P2 = "", ""
		}
	}
	if o.Steps.Report.Plan(doc); err != nil {
		return s, failure.New(result.ReasonConfig, step.Plan, fmt.Errorf("hash of the plan: %w", err))
	}
	if o.Op == naming.Destroy && !changes {
		return s, nil // also when an approved destroy is repeated, to show that an encrypted state is empty
	}
	refusal := o.Approval.check(s, doc.Hash)
	asks := refusal == nil && o.Approval.Await > 0 && changes
	wantsDiff := o.Op == naming.Plan || asks || (o.Approval.KeepDiff && changes)
	if refusal == nil && !wantsDiff {
		return s, nil
	}
	r := o.describe(shown, doc)
	r.Inputs = hash.Inputs
	if asks {
		r.AwaitedUntil = r.Time.Add(o.Approval.Await)
	}
	r.Diff = review.WithLosses(o.diff(ctx, planning), r.Changes)
	doc.Review = o.publish(ctx, r)
	if o.Steps.Report.Plan(doc); asks {
		return s, o.awaitAnswer(ctx, doc, r.AwaitedUntil)
	} else if refusal == nil {
		return s, nil
	}
	if refusal.Kind == result.KindPlanChanged {
		refusal.Err = fmt.Errorf("%w: %s", refusal.Err, whyVoid(o.approvedReview(ctx), r, root.Calling("plantimestamp", o.Dir.Root, o.Dir.Data())))
	}
	return s, refusal
}

// hash returns the zero hash if the run has no key.
func (o *Operation) hash(shown *tfjson.Plan) (planhash.Hash, error) {
	if o.PlanKey == nil {
		return planhash.Hash{}, nil
	}
	return planhash.Run{Key: o.PlanKey, Stack: o.Stack(), Commit: o.Commit, Started: o.started, Dir: o.Dir, Root: o.Root}.Of(shown)
}

// reported returns the fields Hash and P2 of the result. An approved plan has the hash that approves it.
func (o *Operation) reported(h planhash.Hash) (hash, p2 string) {
	switch {
	case h.ApprovedBy(o.Approval.ExpectPlan):
		return o.Approval.ExpectPlan, ""
	case o.PrefixP2:
		return h.AsP2(), ""
	case o.Op == naming.Plan:
		return h.P3, h.P2
	}
	return h.P3, ""
}

func (o *Operation) describe(shown *tfjson.Plan, doc result.Plan) review.Review {
	changes, _ := plan.Changes(shown, o.PlanKey) // it fails only where the hash does
	for i, c := range changes {
		changes[i].Address = o.Steps.Console.Secrets.Address(c.Address)
	}
	slices.SortStableFunc(changes, func(a, b review.Change) int { return result.CompareActions(a.Action, b.Action) })
	return review.Review{Time: time.Now().UTC(), Hash: doc.Hash, KeyID: plan.KeyID(o.PlanKey), Summary: doc.Summary(), Commit: o.Commit, Changes: changes}
}

// diff returns the runtime's text for the saved plan. An apply that nobody is going to read plans with -json,
// and renders the plan only once a guard has stopped it.
func (o *Operation) diff(ctx context.Context, out step.Outcome) string {
	if !out.Readable && out.Exit.Code != 0 && (o.PrintDiff || o.Reviews != nil) {
		var err error
		args := func(a runtime.Args) []string { return a.ShowText(o.Dir.Plan()) }
		if out, err = o.Steps.Run(ctx, step.Command{Name: step.ShowText, Args: args, Readable: true}, step.Observer{}); err != nil {
			return ""
		}
	}
	diff := o.Steps.Console.Safe(out.Output.Diff)
	note := o.Root.MaskingNote()
	if note != "" && diff != out.Output.Diff { // a reviewer may never see the log
		diff = "Note: " + note + "\n\n" + diff
	}
	return review.Cut(diff, out.Output.DiffCut)
}

// publish shows and stores a review. A log gets no values.
func (o *Operation) publish(ctx context.Context, r review.Review) (name string) {
	if o.PrintDiff {
		o.Steps.Console.PrintDiff(r.Diff)
	} else if o.Op == naming.Plan {
		for _, c := range r.Changes {
			o.Steps.Console.Print(c.Address + ": Plan to " + c.Action)
		}
	}
	if o.Reviews == nil {
		return ""
	}
	ctx, cancel := timeout.AfterStep(ctx, o.Steps.Stop)
	defer cancel()
	name, err := o.Reviews.Put(ctx, r)
	if err != nil {
		o.Steps.Console.Warn("the plan could not be kept for review", "error", err)
	}
	return name
}

func (o *Operation) approvedReview(ctx context.Context) *review.Review {
	if o.Reviews == nil {
		return nil
	}
	ctx, cancel := timeout.AfterStep(ctx, o.Steps.Stop)
	defer cancel()
	return o.Reviews.Find(ctx, o.Approval.ExpectPlan)
}

func changesOf(s plan.Summary) []result.Change {
	changes := make([]result.Change, len(s.Resources))
	for i, c := range s.Resources {
		changes[i] = result.Change{Address: c.Address, Action: c.Action, AlsoImported: c.AlsoImported, AlsoMoved: c.AlsoMoved}
	}
	slices.SortStableFunc(changes, func(a, b result.Change) int { return result.CompareActions(a.Action, b.Action) })
	return changes
}
