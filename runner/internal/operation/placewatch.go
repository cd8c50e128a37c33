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

// errHalted is the error of an apply that was halted before its first change. The run then calls
// [placeCheck.expectVerdict], and starts the apply again.
var errHalted = errors.New("the apply was halted, because a provider works in a new place")

// watch prepares a command so that the run learns where its providers work. Once the command's state is saved, call end
// with its outcome and its error, and use the error that end returns.
func (p *placeCheck) watch(ctx context.Context, c *step.Command) (end func(step.Outcome, error) error) {
	isPlan := c.Name == step.Plan || c.Name == step.ImportPlan
	if !p.isOn() || !isPlan && !c.Changes {
		return func(_ step.Outcome, err error) error { return err }
	}
	read := map[string]bool{}
	p.read = read
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		if e.Refreshes() {
			read[e.Hook.Resource.Addr] = true
		}
	})
	switch {
	case isPlan && p.Op != naming.Drift: // most drift checks change nothing, and need no verdict
		closeLog := p.Recorder.SeePlaces(ctx, c)
		return func(_ step.Outcome, err error) error { closeLog(); return err }
	case isPlan:
		return func(_ step.Outcome, err error) error { return err }
	case p.hasPassed:
		p.record(ctx, false) // so that the retry of an approved move needs no second approval
	case c.Name == step.Apply:
		return p.haltInNewPlace(ctx, c)
	}
	return func(out step.Outcome, err error) error {
		if hasBegun(out) {
			p.record(ctx, err == nil)
		}
		return err
	}
}

func hasBegun(out step.Outcome) bool {
	return out.Output != nil && (out.Output.Counts != nil || len(out.Output.Changes) > 0)
}

// haltInNewPlace is [placeCheck.watch] for an apply whose plan nobody has judged.
func (p *placeCheck) haltInNewPlace(ctx context.Context, c *step.Command) (end func(step.Outcome, error) error) {
	var hasPlanned, isHalted atomic.Bool
	halt := make(chan struct{})
	signal := sync.OnceFunc(func() { isHalted.Store(true); close(halt) })
	c.Halt = halt
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		if e.EndsPlan() {
			hasPlanned.Store(true)
		}
	})
	recorded := placement.Places(p.before.Places)
	p.Recorder.Places.Restart(func(kind, place string) {
		if recorded.IsNew(kind, place) && !hasPlanned.Load() { // a later signal could interrupt a create
			signal()
		}
	})
	return func(out step.Outcome, err error) error {
		switch {
		case hasBegun(out), isHalted.Load() && hasPlanned.Load() && p.hasSavedRefresh(ctx):
			return p.judgeApplied(ctx, out, err)
		case isHalted.Load() && p.Steps.Stop.Cause() == nil && (err == nil || out.Class == runtime.FailureProvider):
			return errHalted // a provider has many words for a cancelled read, and the next plan shows a real error again
		}
		return err
	}
}

// expectVerdict makes the round that follows a halted apply judge a plan first.
func (p *placeCheck) expectVerdict() {
	p.Steps.Console.Info("a provider works in another place than in the last apply, so the run checks a plan first")
	p.wasHalted = true
}

// hasSavedRefresh reports whether a halted apply has written the state. A runtime that notices the signal between its
// plan and its first change may do that, and no later plan would show what the refresh has lost.
func (p *placeCheck) hasSavedRefresh(ctx context.Context) bool {
	now, err := p.Recovery.StateVersion(ctx)
	return err != nil || now != p.Recorder.VersionBefore
}

// judgeApplied judges an apply that has gone past its plan without a verdict, and records the result.
func (p *placeCheck) judgeApplied(ctx context.Context, out step.Outcome, err error) error {
	applied := placement.Applied{Recorded: p.before.Places, Seen: p.Recorder.Places.Places(), Read: map[string]bool{}}
	for at := range p.read {
		applied.Read[at] = out.Output.Drifted[at] != ""
	}
	suspicion := placement.JudgeApplied(applied)
	switch {
	case suspicion.Why == "" && !hasBegun(out):
		return errHalted
	case suspicion.Why == "":
		p.record(ctx, err == nil)
		return err
	}
	kept := p.Resumption.Whereabouts()
	kept.Strayed = suspicion.Why
	p.Resumption.NoteWhereabouts(ctx, kept)
	text := withStake(fmt.Sprintf("%s, and this apply could not be stopped in time: correct the login, restore the state from before it, "+
		"and delete what it has created, or, if all is as intended, %s", suspicion.Why, p.toAccept()), suspicion)
	if err != nil && out.Class != "" && out.Class != runtime.FailureProvider { // an unsaved state matters more
		p.Steps.Console.Warn(text)
		return err
	}
	return failure.New(result.ReasonWrongPlace, out.Name, errors.New(text))
}

// record stores the places in which an apply or a destroy works. It is called before that command begins, or after it
// has ended.
func (p *placeCheck) record(ctx context.Context, hasSucceeded bool) {
	if !p.hasPassed { // otherwise the verdict has already said this
		p.sayUnshown()
	}
	old, seen := p.Resumption.Whereabouts(), p.Recorder.Places.Places()
	places := placement.Places(old.Places).ReplacedBy(seen)
	isTargeted := len(p.Steps.Args.Targets) > 0
	if isTargeted { // it may not have started every provider
		places = seen.ReplacedBy(old.Places)
	}
	kept := approval.Whereabouts{
		Places: places, Moved: placement.Places(p.before.Places).HaveMoved(seen),
		Destroying: !hasSucceeded && (old.Destroying || p.Destroys() && p.hasMany),
		Applying:   !hasSucceeded && (old.Applying || p.hasMany && p.isFirstApply()),
	}
	if !hasSucceeded || isTargeted {
		kept.Installing = old.Installing
	}
	if hasSucceeded && p.Destroys() && !isTargeted {
		kept = approval.Whereabouts{}
	}
	p.Resumption.NoteWhereabouts(ctx, kept)
}

// forgetStrayed is called after a person has restored the state.
func (p *placeCheck) forgetStrayed(ctx context.Context) {
	kept := p.Resumption.Whereabouts()
	kept.Strayed = ""
	p.Resumption.NoteWhereabouts(ctx, kept)
}
