package operation

import (
	"bytes"
	"context"
	"maps"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/rescue"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

const stateStays = "the state and its outputs stay as they are until a refresh or an apply, because "

// compareStates goes by the two states of a saved plan in place of its events, if it can be read.
func (r *reading) compareStates(file string) {
	r.isSame = r.changed == 0 && r.missing == nil
	if before, after, err := runtime.PlannedStates(file); err == nil {
		r.version = new(tfstate.ReadHeader(bytes.NewReader(after)))
		r.isSame, r.missing = tfstate.SameValues(before, after)
	}
	r.missing = slices.DeleteFunc(r.missing, isLogical)
}

// isLogical is true for a resource such as local_file, which is gone in every new pod.
func isLogical(address string) bool { return journal.Entry{Address: address}.StateOnly() }

func (r *reading) plans(action string) bool {
	return slices.ContainsFunc(r.Output.Planned, func(c runtime.Change) bool { return c.Action == action })
}

// outdated reports whether the state differs from what the plan has read. If that has not read everything, or is
// encrypted, the answer is yes, unless a refresh would write a move that nobody has approved.
func (r *reading) outdated() bool {
	mayHaveMissedSome := r.version == nil || r.plans("read") || r.Output.Protected() != nil
	return !r.isSame || (mayHaveMissedSome && !slices.ContainsFunc(r.Output.Planned, runtime.Change.Moves))
}

// risk says why a refresh might forget an object, or "". The login of another account finds none, so the next
// apply would make them all again.
func (r *reading) risk() string {
	switch {
	case len(r.missing) > 0:
		return "these objects were not found (if they should exist, check the login first): " + strings.Join(r.missing, ", ")
	case r.Output.Protected() != nil:
		return "prevent_destroy has ended the plan early"
	case r.plans("remove"):
		return "the plan has not read the objects of a removed block"
	}
	return ""
}

// maySave decides whether a check runs its refresh, and says why not.
func (o *Operation) maySave(ctx context.Context, r *reading) (bool, error) {
	if risk := r.risk(); risk != "" && !o.CheckMustSave {
		o.Steps.Console.Warn(stateStays + risk)
		return false, nil
	}
	if o.Custodian != nil {
		if saves, err := o.Custodian.MaySaveDrift(ctx); !saves {
			return false, err
		}
	}
	mayHideDeposed := r.version == nil && (r.lacksID || r.plans(plan.Delete)) // a plan deletes those that it finds
	if !mayHideDeposed || o.CheckMustSave {
		return true, nil
	}
	state, err := o.Recovery.Pull(ctx)
	if slices.ContainsFunc(slices.Collect(maps.Keys(state.Instances)), state.HasDeposed) {
		o.Steps.Console.Warn(stateStays + "an encrypted plan does not show whether the state's deposed objects exist")
		return false, nil
	}
	return err == nil, err
}

// saveDrift runs the refresh of a check, or notes in found that nothing was saved.
func (o *Operation) saveDrift(ctx context.Context, refresh step.Command, r *reading, found *result.Drift) error {
	if saves, err := o.maySave(ctx, r); !saves {
		found.SaveSkipped = true
		return err
	}
	mayGoUnsaved := !o.CheckMustSave
	isDenied := func(out *runtime.Output) bool { return mayGoUnsaved && rescue.SaveDenied(out) }
	refresh.Quiet = mayGoUnsaved // after a denial, the runtime advises a push
	refresh.Excused = func(out *runtime.Output) bool {
		return out.NothingToRefresh() || out.RefusedOwnRefresh() || isDenied(out)
	}
	refresh.Confirm = func(out step.Outcome) (step.Outcome, error) {
		if !isDenied(out.Output) || o.Saver.DropIfUnchanged(ctx, r.version) {
			return out, nil
		}
		out.Excused, out.Exit.Code = nil, 1 // a wrapper may have hidden that
		out = o.Steps.End(out)
		return out, out.Failure
	}
	debug.FreeOSMemory() // the runtime needs the memory more
	out, err := o.runReading(ctx, refresh)
	switch {
	case mayGoUnsaved && out.Output == nil && failure.ReasonOf(err) == result.ReasonRBAC: // before it has started
		o.Steps.Console.Warn(stateStays+"this run may not write", "error", err)
	case err != nil:
		return err
	case isDenied(out.Output):
		o.Steps.Console.Warn(stateStays+"this run may not write", "error", out.Output.Errors[0].Detail)
	case out.Output.RefusedOwnRefresh():
		o.Steps.Console.Warn("the state keeps its old values: " + step.RefreshBug(out.Output))
	default:
		r.Output.Drifted = out.Output.Drifted // the summary goes by the later look
		o.warnOfForgotten(slices.DeleteFunc(out.missing, isLogical))
		return nil
	}
	found.SaveRefused = mayGoUnsaved
	return nil
}
