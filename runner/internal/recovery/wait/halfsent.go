package wait

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/writeonly"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// An ephemeral password is new in each run. If an apply ends after it has sent one to the first of two write-only
// arguments, the next apply would send another to the second, and no plan shows that. This file stops that apply.

// NoteWriteOnly is called before an apply that may send generated secrets. It stores what the state has of their
// holders, unless an earlier apply has done so and has not succeeded.
func (w *Waiter) NoteWriteOnly(ctx context.Context, state []byte) {
	if w.Resumption.WriteOnly() == nil {
		w.notedWriteOnly = true
		w.record(ctx, func(r *approval.Ledger) { r.WriteOnly = writeonly.Digests(state) })
	}
}

// stopForHalfSent returns an error if an unfinished apply has sent a generated secret to some resources, and this run's
// plan would send a new one only to the others.
func (w *Waiter) stopForHalfSent(ctx context.Context, run step.RunFunc) error {
	before := w.Resumption.WriteOnly()
	if before == nil || w.Op != naming.Apply || !w.KeepAsking || w.willBeRefused() {
		return nil
	}
	state, err := w.Pull(ctx)
	if err != nil {
		return err
	}
	now := writeonly.Digests(state.Bytes)
	sent := slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(at string) bool {
		return now[at] == before[at] && !w.Resumption.CutOff()[at].HalfSent
	})
	if len(sent) == 0 {
		return nil
	}
	planned, err := w.plannedWrites(ctx, run)
	if err != nil || len(planned) == 0 {
		return err
	}
	dependencies, err := command.Graph(ctx, w.Runtime)
	if err != nil {
		return err
	}
	behind, all := writeonly.LeftBehind(sent, planned, dependencies)
	if len(behind) == 0 {
		return nil
	}
	w.record(ctx, func(r *approval.Ledger) {
		for _, at := range behind {
			r.NoteHalfSent(at, now[at])
		}
	})
	return w.failureOfHalfSent(behind, all)
}

// plannedWrites returns the resources to which this run's plan sends write-only arguments.
func (w *Waiter) plannedWrites(ctx context.Context, run step.RunFunc) (planned []string, err error) {
	document := planjson.Beside(w.Dir.Plan())
	defer os.Remove(document)
	var showErr error
	err = w.preview(ctx, run, func(*runtime.Output) bool {
		shown, err := w.Runtime.Show(ctx, w.Dir.Plan(), document)
		if showErr = err; err == nil {
			planned = writeonly.Planned(shown)
		}
		return true
	})
	return planned, cmp.Or(err, showErr)
}

func (w *Waiter) failureOfHalfSent(behind, all []string) error {
	f := failure.New(result.ReasonRecovery, step.Recover, fmt.Errorf(
		"no resource was changed, because an earlier run has sent a generated secret to %s, and this run would send another to the resources that share it; "+
			"raise the version of that write-only argument in all of %s, or let their secrets differ with `%s`",
		console.Some(behind), console.Some(all), w.dismissal(behind)))
	for _, at := range behind {
		f.Resources = append(f.Resources, result.ErrorResource{Address: at, Summary: "it has the generated secret of an earlier run, until its write-only version is raised"})
		f.Cause.Objects = append(f.Cause.Objects, cause.Object{Kind: cause.HalfSent, Address: at})
	}
	w.leadWithAnswer(f, behind)
	return f
}
