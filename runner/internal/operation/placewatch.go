package operation

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Each apply records where its providers work. One that plans and applies in one step is halted if the log names a new
// place during its plan, and starts again after the verdict on a saved plan. So an ordinary apply plans only once.
//
// The signal races with the end of the plan. If it loses, the run is judged by its events, and fails afterwards.

// errHalted is the error of an apply that has to go on with [Operation.applyAfterHalt].
var errHalted = errors.New("the apply was halted, because a provider works in a new place")

// watchPlace sets a command up to show where its providers work. Call the returned function with its outcome and its
// error, once its state is saved. That returns the error to go on with.
func (o *Operation) watchPlace(ctx context.Context, c *step.Command) (end func(step.Outcome, error) error) {
	isPlan := c.Name == step.Plan || c.Name == step.ImportPlan
	if !o.guardsPlace() || !isPlan && !c.Changes {
		return func(_ step.Outcome, err error) error { return err }
	}
	read := map[string]bool{}
	o.place.read = read
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		if e.Refreshes() {
			read[e.Hook.Resource.Addr] = true
		}
	})
	switch {
	case isPlan && o.Op != naming.Drift: // most drift checks change nothing, and need no verdict
		closeLog := o.Recorder.SeePlaces(ctx, c)
		return func(_ step.Outcome, err error) error { closeLog(); return err }
	case isPlan:
		return func(_ step.Outcome, err error) error { return err }
	case o.place.hasPassed:
		o.recordPlaces(ctx, false) // so that the retry of an approved move needs no second approval
	case c.Name == step.Apply:
		return o.haltInNewPlace(ctx, c)
	}
	return func(out step.Outcome, err error) error {
		if hasBegun(out) {
			o.recordPlaces(ctx, err == nil)
		}
		return err
	}
}

func hasBegun(out step.Outcome) bool {
	return out.Output != nil && (out.Output.Counts != nil || len(out.Output.Changes) > 0)
}

// haltInNewPlace is [Operation.watchPlace] for an apply whose plan nobody has judged.
func (o *Operation) haltInNewPlace(ctx context.Context, c *step.Command) (end func(step.Outcome, error) error) {
	var hasPlanned, isHalted atomic.Bool
	halt := make(chan struct{})
	signal := sync.OnceFunc(func() { isHalted.Store(true); close(halt) })
	c.Halt = halt
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		if e.EndsPlan() {
			hasPlanned.Store(true)
		}
	})
	recorded := placement.Places(o.place.before.Places)
	o.Recorder.Places.Restart(func(kind, place string) {
		if recorded.IsNew(kind, place) && !hasPlanned.Load() { // a later signal could interrupt a create
			signal()
		}
	})
	return func(out step.Outcome, err error) error {
		switch {
		case hasBegun(out), isHalted.Load() && hasPlanned.Load() && o.hasSavedRefresh(ctx):
			return o.judgeApplied(ctx, out, err)
		case isHalted.Load() && o.Steps.Stop.Cause() == nil && (err == nil || out.Class == runtime.FailureProvider):
			return errHalted // a provider has many words for a cancelled read, and the next plan shows a real error again
		}
		return err
	}
}

// applyAfterHalt starts a halted apply again, unless it is in the wrong place.
func (o *Operation) applyAfterHalt(ctx context.Context) error {
	o.Steps.Console.Info("a provider works in another place than in the last apply, so the run checks a plan first")
	if err := o.checkPlace(ctx); err != nil {
		return err
	}
	return o.Run(ctx)
}

// hasSavedRefresh reports whether a halted apply has written the state. A runtime that notices the signal between its
// plan and its first change may do that, and no later plan would show what the refresh has lost.
func (o *Operation) hasSavedRefresh(ctx context.Context) bool {
	now, err := o.Recovery.StateVersion(ctx)
	return err != nil || now != o.Recorder.VersionBefore
}

// judgeApplied judges an apply that has gone past its plan without a verdict, and records the result.
func (o *Operation) judgeApplied(ctx context.Context, out step.Outcome, err error) error {
	applied := placement.Applied{Recorded: o.place.before.Places, Seen: o.Recorder.Places.Places(), Read: map[string]bool{}}
	for at := range o.place.read {
		applied.Read[at] = out.Output.Drifted[at] != ""
	}
	suspicion := placement.JudgeApplied(applied)
	switch {
	case suspicion.Why == "" && !hasBegun(out):
		return errHalted
	case suspicion.Why == "":
		o.recordPlaces(ctx, err == nil)
		return err
	}
	record := o.Resumption.Whereabouts()
	record.Strayed = suspicion.Why
	o.Resumption.NoteWhereabouts(ctx, record)
	text := withStake(fmt.Sprintf("%s, and this apply could not be stopped in time: correct the login, restore the state from before it, "+
		"and delete what it has created, or, if all is as intended, %s", suspicion.Why, o.toAcceptPlace()), suspicion)
	if err != nil && out.Class != "" && out.Class != runtime.FailureProvider { // an unsaved state matters more
		o.Steps.Console.Warn(text)
		return err
	}
	return failure.New(result.ReasonWrongPlace, out.Name, errors.New(text))
}

// recordPlaces records where an apply or a destroy works that is about to begin, or has ended.
func (o *Operation) recordPlaces(ctx context.Context, hasSucceeded bool) {
	if !o.place.hasPassed { // otherwise the verdict has said it
		o.sayUnshownPlaces()
	}
	old, seen := o.Resumption.Whereabouts(), o.Recorder.Places.Places()
	places := placement.Places(old.Places).ReplacedBy(seen)
	isTargeted := len(o.Steps.Args.Targets) > 0
	if isTargeted { // it may not have started every provider
		places = seen.ReplacedBy(old.Places)
	}
	record := approval.Whereabouts{
		Places: places, Moved: placement.Places(o.place.before.Places).HaveMoved(seen),
		Destroying: !hasSucceeded && (old.Destroying || o.Destroys() && o.place.hasMany),
	}
	if hasSucceeded && o.Destroys() && !isTargeted {
		record = approval.Whereabouts{}
	}
	o.Resumption.NoteWhereabouts(ctx, record)
}

// forgetStrayed is called after a person has restored the state.
func (o *Operation) forgetStrayed(ctx context.Context) {
	record := o.Resumption.Whereabouts()
	record.Strayed = ""
	o.Resumption.NoteWhereabouts(ctx, record)
}
