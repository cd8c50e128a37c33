package operation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
)

// recoveryGuard is the [recovery.PlaceGuard] of an operation. It goes by the logs of the recovery's own plans, so that a
// recovery in the right place takes no longer.
type recoveryGuard struct{ *Operation }

// SeeJournal records the places of a first apply, which has died before it could do that.
func (g recoveryGuard) SeeJournal(ctx context.Context, j journal.Journal) {
	if !g.guardsPlace() {
		return
	}
	for _, run := range j.Runs {
		g.place.before.Places = placement.Places(run.Places).ReplacedBy(g.place.before.Places)
	}
	g.Resumption.NoteWhereabouts(ctx, g.place.before)
}

func (g recoveryGuard) CheckCreates(ctx context.Context, creates []placement.Create) error {
	if !g.guardsPlace() {
		return nil
	}
	for i, c := range creates {
		creates[i].Places = placement.Places(g.place.before.Places).ReplacedBy(c.Places)
	}
	seen := g.Recorder.Places.Places
	// A search by a list shows no place, but the refresh of another object may.
	isUnseen := !g.NoReceipts && slices.ContainsFunc(creates, func(c placement.Create) bool { return !c.IsProven && c.IsUnseen(seen()) })
	if !isUnseen && placement.JudgeCreates(creates, seen(), nil).Why == "" {
		return nil
	}
	defer os.Remove(g.placePlan())
	var objects []placement.Object
	err := g.planForPlace(ctx)
	if err == nil {
		objects, err = g.refreshedObjects(ctx, g.placePlan())
	}
	if err != nil && g.Steps.Stop.Cause() != nil { // after any other error, the plan just proves nothing
		return err
	}
	suspicion := placement.JudgeCreates(creates, seen(), objects)
	if suspicion.Why == "" {
		return nil
	}
	text := fmt.Sprintf("the recovery has stopped, because %s: correct the login, or, if all is as intended, import or dismiss its creates with `%s`", suspicion.Why, g.Recovery.Command())
	return failure.New(result.ReasonWrongPlace, step.Recover, errors.New(withStake(text, suspicion)))
}

// checkLook is called after each plan that looks at the objects of interrupted updates and deletes. A run with a new
// approval is judged by its own plan, because that approval may be for the move.
func (o *Operation) checkLook(ctx context.Context) error {
	mayMove := o.Approval.Await > 0 || o.Approval.ExpectPlan != "" && !o.Resumption.Resumes(o.Approval.ExpectPlan)
	if mayMove || o.place.hasPassed || !placement.Places(o.place.before.Places).HaveMoved(o.Recorder.Places.Places()) {
		return nil
	}
	return o.checkPlace(ctx)
}
