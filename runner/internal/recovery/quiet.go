package recovery

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/graph"
)

// A quiet journal says that no planned create has begun, and the runtime is held until that is corrected. But the hold
// begins only at the runtime's next line. If that line is itself the start of a create, the create gets through. So a
// create that was waiting for nothing may have begun, however quiet the journal is.

// doubtQuiet marks each dead run as busy that had a create free to begin.
func (r *Recovery) doubtQuiet(ctx context.Context, j *journal.Journal) error {
	var doubted []string
	for _, run := range j.Runs {
		if run.Busy || len(run.UnderWay) == 0 {
			continue
		}
		g, err := r.dependencies(ctx)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(run.Entries, func(e journal.Entry) bool { return wasFree(e, run, g) }) {
			doubted = append(doubted, run.ID)
		}
	}
	if len(doubted) == 0 {
		return nil
	}
	doubt := func(j *journal.Journal) {
		for i, run := range j.Runs {
			j.Runs[i].Busy = run.Busy || slices.Contains(doubted, run.ID)
		}
	}
	doubt(j)
	return r.update(ctx, doubt)
}

// dependencies returns the root's graph, for which it asks the runtime only once.
func (r *Recovery) dependencies(ctx context.Context) (graph.Graph, error) {
	if r.graph == nil {
		g, err := command.GraphOrWarn(ctx, r.Runtime, r.Steps)
		if err != nil {
			return g, err
		}
		r.graph = &g
	}
	return *r.graph, nil
}

// wasFree reports whether a planned create was waiting neither for a change that was under way or had failed, nor for
// another create that had not succeeded. A replacement also waits for the deletes of its dependents.
func wasFree(e journal.Entry, run journal.Run, g graph.Graph) bool {
	if e.Status != journal.Planned || e.StateOnly() {
		return false
	}
	own := address.WithoutKeys(e.Address)
	awaits := func(at string) bool { return slices.Contains(g.Dependencies(own), address.WithoutKeys(at)) }
	holdsUp := func(at string) bool {
		return at == e.Address || awaits(at) || e.Replaces && slices.Contains(g.Dependencies(at), own)
	}
	comesFirst := func(other journal.Entry) bool { return other.Status != journal.Created && awaits(other.Address) }
	return !slices.ContainsFunc(run.UnderWay, holdsUp) && !slices.ContainsFunc(run.Entries, comesFirst)
}
