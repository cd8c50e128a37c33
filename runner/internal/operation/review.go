package operation

import (
	"cmp"
	"context"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/recovery/writeonly"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// reviewed is a plan that the run has read in order to hash and report it.
type reviewed struct {
	*madePlan
	verdicts
	// hashed is the plan as its hash sees it. Without changes it counts as empty.
	hashed     *tfjson.Plan
	summary    plan.Summary
	jsonDigest string // the digest of the plan's JSON, if that was stored
}

// result returns the plan's part of the result, without a hash.
func (p reviewed) result() result.Plan {
	s := p.summary
	return result.Plan{
		Create: s.Create, Update: s.Update, Replace: s.Replace, Delete: s.Delete, OutputChanges: s.OutputChanges,
		Import: s.Import, Move: s.Move, Forget: s.Forget, Actions: s.Actions, Resources: changesOf(s), JSON: p.jsonDigest,
		Elsewhere: p.elsewhere, StateLost: p.of.Found.IsStateLost,
	}
}

// readForReview reads what a review needs of a plan. Unless a guard forbids the plan, it stores the plan's JSON with
// each of [Request.PlanJSON].
func (o *Operation) readForReview(ctx context.Context, made *madePlan, all verdicts) (p reviewed, err error) {
	p = reviewed{madePlan: made, verdicts: all}
	if len(o.PlanJSON) > 0 || o.Resumption.Resumes(o.Approval.ExpectPlan) { // these need even a plan without changes
		if _, err := p.read(ctx); err != nil {
			return p, err
		}
	}
	if p.hashed, err = p.changes(ctx); err != nil {
		return p, err
	}
	p.summary = plan.Summarise(p.hashed)
	o.seeTriggered(p.hashed)
	o.invocations = plannedActions(p.hashed)
	if len(o.PlanJSON) > 0 && all.refusal(forbids) == nil { // a run that fails leaves no JSON
		p.jsonDigest, err = o.keepJSON(ctx, p.document())
	}
	return p, err
}

// review reads a plan that the guards have judged, and reports it. It returns an error if the plan needs an approval and
// has none, or if a refusal stands.
func (o *Operation) review(ctx context.Context, made *madePlan, all verdicts) (plan.Summary, error) {
	saved, err := o.readForReview(ctx, made, all)
	if err != nil {
		return plan.Summary{}, err
	}
	if err := o.misreported.check(saved.summary); err != nil {
		return saved.summary, err
	}
	if o.Handover != nil && o.Op == naming.Apply && o.Root.Mentions(writeonly.Generator()) {
		o.secretWrites = writeonly.Planned(saved.hashed)
	}
	o.seeHelmReleases(ctx, saved.hashed)
	match, err := o.matchHash(ctx, saved)
	doc := saved.result()
	if saved.refusal(forbids) == nil {
		doc.Hash = match.hash
		doc.P2 = match.p2
	}
	if match.coverage == restOfPlan {
		doc.RestOf = o.Resumption.Summary()
	}
	if o.Op == naming.Plan && o.Recovery.Due() {
		warning := "this plan cannot be approved, because it " + advice.BeforeRecovery +
			": run the operation recover, and then plan again"
		if o.UnderCAPTF {
			warning = "this plan " + advice.BeforeRecovery + ", so its apply may ask for a second approval"
		}
		o.Steps.Console.Warn(warning)
		if !o.AlwaysHash {
			doc.Hash = ""
			doc.P2 = ""
		}
	}
	o.Steps.Report.Plan(doc)
	if err != nil {
		return saved.summary, err
	}
	if len(match.differences) == 0 { // otherwise the refusal names the stale secrets
		o.Resumption.WarnOfStaleSecrets(saved.hashed)
	}
	// A destroy without changes needs no approval. That lets a launcher repeat an approved destroy, to confirm that an
	// encrypted state is empty.
	if o.Op != naming.Destroy || saved.hasChanges {
		if err := o.obtainApproval(ctx, saved, match, doc); err != nil {
			return saved.summary, err
		}
	}
	o.place.hasPassed = true // any suspicion has been approved
	if o.isUnapprovedApply() {
		return saved.summary, o.releaseOwnHelmLocks(ctx)
	}
	return saved.summary, o.useApproval(ctx, saved, match)
}

// obtainApproval returns an error unless the plan may be applied. It publishes the plan for review if somebody needs to
// read it, and waits for a person's answer if the run asks for one.
func (o *Operation) obtainApproval(ctx context.Context, saved reviewed, v hashMatch, doc result.Plan) error {
	warning := saved.refusal(warns)
	if warning != nil && o.isWarningSeen(v) {
		warning = nil
	}
	refusal := cmp.Or(saved.refusal(forbids), warning, o.Approval.refuseOther(v.coverage), saved.refusal(blocks))
	asks := refusal == nil && o.Approval.Await > 0 && saved.hasChanges
	wantsDiff := o.Op == naming.Plan || asks || (o.keepsDiff() && (saved.hasChanges || o.PrintsNoChanges))
	if refusal == nil && !wantsDiff {
		return nil
	}
	r := o.describe(saved.hashed, doc)
	r.Inputs = v.content.Inputs
	r.Arguments = o.arguments(saved.hashed)
	if asks {
		r.AwaitedUntil = r.Time.Add(o.Approval.Await)
	}
	diff := o.diff(ctx, saved.madePlan)
	// The approved hash has to keep referring to the review that was approved, so this one gets no hash.
	if v.coverage == restOfPlan && !asks {
		diff = "This is what an earlier run has left of the approved plan " + o.Approval.ExpectPlan + ".\n\n" + diff
		r.Hash = ""
	}
	r.Diff = withLosses(saved.notes()+o.Waits.Notes()+diff, r.Changes)
	doc.Review = o.publish(ctx, r)
	o.Steps.Report.Plan(doc)
	if asks {
		return o.awaitAnswer(ctx, doc, r.AwaitedUntil)
	}
	if refusal == nil {
		return nil
	}
	switch {
	case refusal.Kind != result.KindPlanChanged:
	case len(v.differences) > 0:
		refusal.Cause, refusal.Err = o.whyNotTheRest(ctx, v.differences)
		o.Waits.RecordUnsent(ctx, refusal.Cause)
		// While a Helm release is locked, no new plan can be applied either. The launcher shows the advice only for
		// this kind of failure.
		if o.OffersNextPlan && len(o.helmLocks) > 0 {
			refusal.Kind, refusal.Reason, refusal.Step = result.KindStep, result.ReasonRecovery, step.Recover
		}
	default:
		refusal.Err = o.whyRefused(ctx, r)
	}
	return refusal
}

// isWarningSeen reports whether somebody has approved a plan together with a guard's warning, or is going to see it.
func (o *Operation) isWarningSeen(m hashMatch) bool {
	// If only deletes are left, the rest of a plan looks the same in any place. So it counts only if the unfinished plan
	// was approved with the warning too, which its content hash shows.
	isApproved := m.coverage == wholePlan || m.coverage == restOfPlan && o.Resumption.UnfinishedWith(m.content) != ""
	return isApproved || o.Op == naming.Plan || o.Approval.Await > 0
}

func changesOf(s plan.Summary) []result.Change {
	changes := make([]result.Change, len(s.Resources))
	for i, c := range s.Resources {
		changes[i] = result.Change{Address: c.Address, Action: c.Action, AlsoImported: c.AlsoImported, AlsoMoved: c.AlsoMoved}
	}
	slices.SortStableFunc(changes, func(a, b result.Change) int { return result.CompareActions(a.Action, b.Action) })
	return changes
}
