package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A placeCheck is also the [recovery.PlaceGuard] of its operation. It goes by the logs of the recovery's own plans, so
// that the check adds no time to a recovery in the right place.

// SeeJournal records the places of a first apply that died before it could record them. It also records if the dead run
// may itself be why objects are missing, or why a Helm release is not the one in the state.
func (p *placeCheck) SeeJournal(ctx context.Context, j journal.Journal) {
	if !p.isOn() {
		return
	}
	for _, run := range j.Runs {
		p.before.Applying = p.before.Applying || p.isFirstApply()
		for _, e := range run.Entries {
			mayBeInstalled := address.Type(e.Address) == provider.HelmType && (e.Begun() || run.InDoubt(e))
			if mayBeInstalled && !slices.Contains(p.before.Installing, e.Address) {
				p.before.Installing = append(slices.Clip(p.before.Installing), e.Address)
			}
		}
		p.before.Places = placement.Places(run.Places).ReplacedBy(p.before.Places)
	}
	p.Resumption.NoteWhereabouts(ctx, p.before)
}

func (p *placeCheck) CheckCreates(ctx context.Context, creates []placement.Create) error {
	if !p.isOn() {
		return nil
	}
	for i, c := range creates {
		creates[i].Places = placement.Places(p.before.Places).ReplacedBy(c.Places)
	}
	seen := p.Recorder.Places.Places
	// A search by a list shows no place, but the refresh of another object may.
	isUnseen := !p.NoReceipts && slices.ContainsFunc(creates, func(c placement.Create) bool { return !c.IsProven && c.IsUnseen(seen()) })
	if !isUnseen && placement.JudgeCreates(creates, seen(), nil).Why == "" {
		return nil
	}
	var objects []placement.Object
	err := p.withSparePlan(ctx, func(made *madePlan) (err error) {
		objects, err = p.refreshedObjects(ctx, made)
		return err
	})
	if err != nil && p.Steps.Stop.Cause() != nil { // after any other error, the plan just proves nothing
		return err
	}
	suspicion := placement.JudgeCreates(creates, seen(), objects)
	if suspicion.Why == "" {
		return nil
	}
	text := fmt.Sprintf("the recovery has stopped, because %s: correct the login, or, if all is as intended, import or dismiss its creates with `%s`", suspicion.Why, p.Recovery.Command())
	return failure.New(result.ReasonWrongPlace, step.Recover, errors.New(withStake(text, suspicion)))
}

// checkLook is called after each plan that looks at the objects of interrupted updates and deletes. A run with a new
// approval is judged by its own plan, because that approval may be for the move.
func (p *placeCheck) checkLook(ctx context.Context) error {
	mayMove := p.Approval.Await > 0 || p.Approval.ExpectPlan != "" && !p.Resumption.Resumes(p.Approval.ExpectPlan)
	if mayMove || p.hasPassed || !placement.Places(p.before.Places).HaveMoved(p.Recorder.Places.Places()) {
		return nil
	}
	return p.withSparePlan(ctx, func(made *madePlan) error {
		v, err := p.verdict(ctx, made)
		return cmp.Or(err, verdicts{v}.unapproved())
	})
}

// withSparePlan makes a plan only to hand it to judge.
func (p *placeCheck) withSparePlan(ctx context.Context, judge func(*madePlan) error) error {
	defer os.Remove(p.sparePlan())
	r := Request{Op: naming.Apply, PlanDestroy: p.Destroys()}
	made, err := p.makePlan(ctx, r.planCommand(shape{form: judgedPlan}, p.sparePlan()), p.sparePlan())
	defer made.close()
	if err != nil {
		return err
	}
	return judge(made)
}
