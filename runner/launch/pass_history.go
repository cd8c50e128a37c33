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

// histories returns the store of run histories. It reads from the API server directly, because the pass's reader would
// wait for its watch to show each write.
func (p *pass) histories() store.Store { return store.Store{Secrets: p.Launcher.Clients.Secrets} }

// knownRuns returns a history entry for each of the object's Jobs, oldest first. Every write of the history adds them
// all. That fills the gaps left by a write that has failed, or by an older launcher that keeps no history.
func (p *pass) knownRuns() (runs []history.Run) {
	for _, r := range p.seen.Runs {
		runs = append(runs, store.RunOf(p.workloads[r.Name].job))
	}
	return runs
}

// recordStart adds a new run to the history if it may change something, in case its Job is deleted before a pass has
// recorded its outcome. An object's first run skips these requests, since thousands of objects may be created at once.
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

// recordEnd adds the finished run to the history. A failure is only logged, so that it cannot hold up the other steps
// for this run, or the next Job.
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

// expireHistories removes the expired histories of the whole namespace, at most once in expireEvery. Their objects are
// destroyed and get no more passes, so the pass of another object has to do it.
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

// expireJobs deletes the Jobs of an object whose history has expired, and with them their pods, diffs and ConfigMaps.
//
// If the Job of an apply stayed without the Job of the later destroy, the missing state would look lost. So the oldest
// Job is deleted first, and if any Job has to stay, all do.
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

// recordDestroyed marks the object's history as ended, so that it expires after its retention period.
func (p *pass) recordDestroyed(ctx context.Context) {
	p.optionally(ctx, "the history could not be set to expire", func(ctx context.Context) error {
		return p.histories().End(ctx, p.id, p.now(), p.knownRuns()...)
	})
}

// optionally calls do with a short timeout, for requests that the pass can go on without. If do fails, it logs the
// warning.
func (p *pass) optionally(ctx context.Context, warning string, do func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		p.log().Warn(warning, "object", p.id.String(), "error", err)
	}
}
