package launch

import (
	"context"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
)

// optionalTimeout limits the requests that a run can do without. If they fail, the pass goes on.
const optionalTimeout = 3 * time.Second

// expireEvery is how often a launcher looks for expired histories at most.
const expireEvery = time.Hour

// histories reads live, and not through the pass's reader, which would then wait for its watch.
func (p *pass) histories() store.Store { return store.Store{Secrets: p.Launcher.Clients.Secrets} }

// knownRuns returns the runs of all of the object's Jobs, oldest first. Each write adds them all, and so
// makes up for one that has failed, and for a launcher that keeps no history.
func (p *pass) knownRuns() (runs []history.Run) {
	for _, r := range p.seen.Runs {
		runs = append(runs, store.RunOf(p.workloads[r.Name].job))
	}
	return runs
}

// recordStart records a run that may change something, in case its Job is deleted before it is booked.
// An object's first run is spared these requests, since a fleet may start thousands at once.
func (p *pass) recordStart(ctx context.Context, o Order, job *batchv1.Job) {
	if !o.Desired.writes() || o.isFirst(p.seen.Runs) {
		return
	}
	p.optionally(ctx, "the run could not be recorded", func(ctx context.Context) error {
		return p.histories().Change(ctx, p.id, func(h history.History) history.History {
			return h.With(append(p.knownRuns(), store.RunOf(job))...)
		})
	})
}

// recordEnd is a step of the booking that never fails it.
func (b *booking) recordEnd(ctx context.Context) error {
	add := func(h history.History) history.History { return h.With(b.knownRuns()...) }
	b.optionally(ctx, "the run could not be recorded", func(ctx context.Context) error {
		if len(b.seen.Runs) == 1 {
			return b.histories().Begin(ctx, b.id, add)
		}
		if err := b.histories().Change(ctx, b.id, add); err != nil {
			return err
		}
		b.expireHistories(ctx)
		return nil
	})
	return nil
}

// expireHistories removes the expired histories of the whole namespace, for which no pass is made any more.
func (p *pass) expireHistories(ctx context.Context) {
	now := p.now()
	last := &p.memory().expired
	before := last.Load()
	if now.Sub(time.Unix(before, 0)) >= expireEvery && last.CompareAndSwap(before, now.Unix()) {
		p.optionally(ctx, "expired histories could not be removed", func(ctx context.Context) error {
			return p.histories().Expire(ctx, now, p.expireJobs)
		})
	}
}

// expireJobs deletes the Jobs of an object whose history has expired, and so their pods, diffs and ConfigMaps.
// An apply that outlives its destroy would stand for a lost state. So the oldest Job goes first, and all stay
// if one has to.
func (p *pass) expireJobs(ctx context.Context, o naming.Object) error {
	clients := p.Launcher.Clients
	jobs, err := clients.live(o).Jobs(ctx)
	if err != nil {
		return err
	}
	runs, _ := runsOf(o, jobs)
	needed := func(r Run) bool {
		return !r.Booked || r.Owner.UID != "" || p.now().Sub(r.CreatedAt) < history.Retention
	}
	if Applied(runs) || slices.ContainsFunc(runs, needed) {
		return nil
	}
	return clients.deleteJobs(ctx, runs)
}

// recordDestroyed starts the time after which the history expires.
func (p *pass) recordDestroyed(ctx context.Context) {
	p.optionally(ctx, "the history could not be set to expire", func(ctx context.Context) error {
		return p.histories().End(ctx, p.id, p.now(), p.knownRuns()...)
	})
}

// optionally makes requests whose failure is only logged.
func (p *pass) optionally(ctx context.Context, warning string, do func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		p.log().Warn(warning, "object", p.id.String(), "error", err)
	}
}
