package operation

import (
	"context"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/runner/internal/approving/planhash"
	"github.com/captf/captf-runner/runner/internal/approving/remainder"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// coverage says in which way the hash of --expect-plan approves a plan.
type coverage int

const (
	uncovered   coverage = iota // the hash does not approve the plan, or there is no hash
	wholePlan                   // the hash is that of this plan
	restOfPlan                  // the plan is what an unfinished apply of that hash has left
	nothingLeft                 // the apply of that hash has succeeded, and the plan has no changes
)

// noChanges is the hash by which CAPTF knows a plan without changes, and which it applies without an approval. It is the
// SHA-256 of nothing.
const noChanges = "p2:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// hashMatch is the result of hashing a plan and comparing it with the approval. It is zero if the run has no plan key.
type hashMatch struct {
	coverage coverage
	// content is the hash that the plan would have if no approval had ever been used.
	content planhash.Hash
	// hash and p2 are the hashes that the run's result reports. For an approved plan, hash is the one that approved it.
	hash, p2 string
	// differences is set only if an earlier run has begun to apply the approved plan. It says why the present plan is
	// not what that run has left to do.
	differences []remainder.Difference
}

func (o *Operation) hasher() planhash.Run {
	return planhash.Run{Key: o.PlanKey, Stack: o.Stack(), Commit: o.Commit, Started: o.started, Dir: o.Dir, Root: o.Root}
}

// matchHash hashes a plan, and compares it with the approval.
func (o *Operation) matchHash(ctx context.Context, saved reviewed) (v hashMatch, err error) {
	if o.PlanKey == nil {
		return v, nil
	}
	v.content, err = o.hasher().Of(saved.hashed)
	if err != nil {
		return v, failure.New(result.ReasonConfig, step.Plan, fmt.Errorf("hash of the plan: %w", err))
	}
	if saved.refusal(warns) != nil {
		v.content = o.hasher().Suspected(v.content)
	}
	hash, err := o.currentHash(ctx, saved, v.content)
	if err != nil {
		return v, err
	}
	approved := o.Approval.ExpectPlan
	switch {
	// Refuse: the older p2 hash of a plan that only defers a read equals noChanges, and must not approve it.
	case o.MarksNoChanges && approved == noChanges && saved.hasChanges:
	case o.Resumption.Resumes(approved):
		v.differences, err = o.Resumption.Differences(ctx, o.hasher(), saved.shown, o.Recovery.Unknown())
		if err == nil && len(v.differences) == 0 {
			v.differences, err = o.checkHelmLocks(ctx)
		}
		if err == nil && len(v.differences) == 0 {
			v.coverage = restOfPlan
		}
	case hash.ApprovedBy(approved):
		v.coverage = wholePlan
	case !saved.hasChanges && o.Resumption.HasSucceeded(approved):
		v.coverage = nothingLeft
	}
	v.hash = hash.P3
	switch {
	case o.MarksNoChanges && !saved.hasChanges && !o.needsPerson():
		v.hash = noChanges
	case v.coverage != uncovered:
		v.hash = approved
	case o.replacesOthers(): // a repeat of the same command would compute another hash
		v.hash = ""
	// the approval is used up, and a reported hash would urge a person to approve the plan again
	case o.Resumption.IsUsedUp(approved) && !o.OffersNextPlan:
		v.hash = ""
	case o.PrefixP2:
		v.hash = hash.AsP2()
	case o.Op == naming.Plan:
		v.p2 = hash.P2
	}
	return v, err
}

// needsPerson reports whether a recovery or a question is still open. Even a plan without changes must then not be
// applied without an approval.
func (o *Operation) needsPerson() bool {
	return o.Recovery.Due() || len(o.Recovery.Unknown()) > 0 || o.Waits.HasQuestion()
}

// endStuckApproval ends the approval of a resumed apply if err shows that only a new plan can get further. The
// launcher's next retry then reports that new plan, and does not fail in the same way for ever.
func (o *Operation) endStuckApproval(ctx context.Context, err error) {
	if !o.Waits.EndsApproval(err) {
		return
	}
	if err := o.Resumption.End(ctx, "a question about an interrupted change"); err != nil {
		o.Steps.Console.Warn("the approval could not be ended, so its retry stops in the same way", "error", err)
	}
}

// replacesOthers reports whether the plan was made with other values for -replace than the run was given.
func (o *Operation) replacesOthers() bool {
	return !slices.Equal(slices.Sorted(slices.Values(o.givenReplace)), slices.Sorted(slices.Values(o.Steps.Args.Replace)))
}

// currentHash returns the hash that approves a plan now.
func (o *Operation) currentHash(ctx context.Context, saved reviewed, content planhash.Hash) (planhash.Hash, error) {
	if !saved.hasChanges {
		return content, nil
	}
	// If an approved apply has failed before it changed anything, a new plan reports the same hash again. An older
	// controller repeats the apply only if the hash is unchanged.
	unfinished := o.Resumption.UnfinishedWith(content)
	if o.Op == naming.Plan && unfinished != "" {
		differences, err := o.Resumption.Differences(ctx, o.hasher(), saved.shown, o.Recovery.Unknown())
		if err != nil || len(differences) == 0 {
			return planhash.Hash{P3: unfinished}, err
		}
	}
	return o.Resumption.Unused(content), nil
}

// useApproval records that an approved plan is about to be applied, or that its apply is resumed. For a resumed apply,
// it also unlocks the Helm releases that the earlier run has left locked. It records nothing for a plan without an
// approval, or for a newly approved plan without changes.
func (o *Operation) useApproval(ctx context.Context, saved reviewed, v hashMatch) error {
	isApproved := v.coverage == wholePlan || o.Approval.Await > 0
	switch {
	case v.coverage == nothingLeft:
		o.Steps.Console.Print("The approved plan has been applied already, and nothing is left to do.")
	case v.coverage == restOfPlan:
		o.Steps.Console.Print("An earlier run has begun the approved plan. This run does what is left: " + saved.result().Summary() + ".")
		if err := o.Resumption.Resume(ctx, saved.summary.Resources); err != nil {
			return err
		}
		return o.releaseHelmLocks(ctx)
	case isApproved && saved.hasChanges:
		return o.Resumption.Begin(ctx, o.hasher(), saved.shown, v.content, saved.result().Summary())
	}
	return nil
}

// announceWrite updates the record of approvals before a command writes the state. Another apply, a destroy or an edit
// of the state ends the approval of an unfinished apply. A refresh does not.
func (o *Operation) announceWrite(ctx context.Context, c step.Command) error {
	switch {
	case c.Changes && !o.Resumption.Applies():
		return o.Resumption.End(ctx, "another "+c.Name)
	case c.Name == step.Exec && o.Exec.Edits:
		return o.Resumption.End(ctx, "an edit of the state")
	case c.Name == step.Refresh:
		return o.Resumption.Refreshing(ctx)
	}
	return nil
}
