package operation

import (
	"context"
	"slices"
	"time"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Reviews keeps plans for people, and for a later run to compare its own with.
type Reviews interface {
	// Put stores a review. It returns the name by which the run's result refers to it, which may be empty.
	Put(context.Context, review.Review) (name string, err error)
	// Find returns the review of the plan with this hash, or nil if it is not stored.
	Find(ctx context.Context, hash string) *review.Review
}

func (o *Operation) describe(shown *tfjson.Plan, doc result.Plan) review.Review {
	changes, _ := plan.Changes(shown, o.PlanKey) // an error here has already failed the plan's hash
	for i, c := range changes {
		changes[i].Address = o.Steps.Console.Secrets.Address(c.Address)
	}
	slices.SortStableFunc(changes, func(a, b review.Change) int { return result.CompareActions(a.Action, b.Action) })
	return review.Review{Time: time.Now().UTC(), Hash: doc.Hash, KeyID: plan.KeyID(o.PlanKey), Summary: doc.Summary(), Commit: o.Commit, Changes: changes}
}

// diff returns the runtime's text for the saved plan, or "" if it cannot be rendered. If nobody was expected to read
// the plan, it was made with -json, and has no text yet. diff then runs show to render it, as when a guard has stopped
// the apply.
func (o *Operation) diff(ctx context.Context, p *madePlan) string {
	out := p.Outcome
	hasReader := o.PrintDiff || o.Reviews != nil
	if !out.Readable && out.Exit.Code != 0 && hasReader {
		var err error
		args := func(a runtime.Args) []string { return a.ShowText(o.Dir.Plan()) }
		out, err = o.Steps.Run(ctx, step.Command{Name: step.ShowText, Args: args, Readable: true}, step.Observer{})
		if err != nil {
			return ""
		}
	}
	diff := o.Steps.Console.Relayed(out.Output.Diff)
	note := o.Root.MaskingNote()
	if note != "" && diff != out.Output.Diff { // a reviewer may never see the log
		diff = "Note: " + note + "\n\n" + diff
	}
	if !o.Steps.Console.RelaysSecrets {
		diff = p.secrets.Hide(diff)
	}
	if out.Output.DiffCut {
		return review.Cut(diff, true)
	}
	return diff
}

// withLosses is [review.WithLosses], except that a long diff stays whole.
func withLosses(diff string, changes []review.Change) string {
	return review.WithLosses("", changes) + diff
}

// publish prints a review, stores it, and returns its name. Without [Request.PrintDiff], the log gets at most addresses
// and actions, and no values.
func (o *Operation) publish(ctx context.Context, r review.Review) (name string) {
	if o.PrintDiff {
		o.Steps.Console.PrintDiff(printedDiff(r))
	} else if o.Op == naming.Plan {
		for _, c := range r.Changes {
			o.Steps.Console.Print(c.Address + ": Plan to " + c.Action)
		}
		if o.PrintsTotal {
			o.Steps.Console.Print("Plan: " + r.Summary)
		}
	}
	if o.Reviews == nil {
		return ""
	}
	limit := timeout.Request
	if len(r.Diff) > review.MaxDiff {
		limit = attachTime
	}
	ctx, cancel := timeout.Share(ctx, o.Steps.Stop, limit, timeout.RequestShare)
	defer cancel()
	name, err := o.Reviews.Put(ctx, r)
	if err != nil {
		o.Steps.Console.Warn("the plan could not be kept for review", "error", err)
	}
	return name
}
