package wait

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/graph"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/runtime"
)

// deleteWait is how long a run waits for the object of a delete to go.
const deleteWait = 10 * time.Minute

// lookout looks at the objects of open steps. Each look is a plan, which sends nothing.
type lookout struct {
	*Waiter
	run       step.RunFunc
	steps     []*openStep
	addresses map[string]bool
	began     time.Time
	finder    *search.Search
	graph     *graph.Graph // nil until it is needed

	relevant []*openStep // the steps that the last look has shown to matter to this run
	failure  error       // of the last look's plan
}

func newLookout(w *Waiter, steps []*openStep, run step.RunFunc) *lookout {
	l := &lookout{Waiter: w, run: run, steps: steps, addresses: map[string]bool{}, began: time.Now()}
	l.finder = &search.Search{Dir: w.Dir, Steps: w.Steps, Runtime: w.Runtime, Types: map[string]bool{}}
	for _, s := range steps {
		l.addresses[s.address] = true
		l.finder.Types[s.kind()] = true
	}
	return l
}

// look returns the statuses that the run has to wait for.
func (l *lookout) look(ctx context.Context) (p Look, err error) {
	defer os.Remove(l.Dir.Plan())
	_ = os.Remove(l.Dir.Plan()) // if this plan fails, that of a killed run must not stand in for it
	c := step.Command{Name: step.ImportPlan, Args: l.planArgs, Locks: true, Quiet: true}
	log, closeLog := l.ReadStatuses(ctx, &c, l.addresses)
	out, err := l.run(ctx, c)
	closeLog()
	l.failure = err
	if err != nil && !l.mayBeFailedRead(out) {
		return p, err
	}
	changes, err := command.Changes(ctx, l.Runtime, l.Dir.Plan(), func(at string) bool { return l.addresses[at] })
	if err != nil {
		return p, err
	}
	p.Statuses = map[string]provider.Status{}
	l.relevant = nil
	for _, s := range l.steps {
		s.change = changes[s.address]
		matters, err := l.matters(ctx, s, out.Output.Planned)
		if err == nil && matters {
			l.relevant = append(l.relevant, s)
			s.status, err = l.statusOf(ctx, s, log)
			p.Statuses[s.address] = s.status
		}
		if err != nil {
			return p, err
		}
		if l.failure != nil && p.Statuses[s.address].Phase != provider.Busy {
			p.Statuses[s.address] = provider.Status{Phase: provider.Unanswered}
		}
	}
	return p, nil
}

func (l *lookout) planArgs(a runtime.Args) []string {
	if l.Resumption.Resumes(l.ExpectPlan) {
		a.Replace = nil // some replacements may have been made
		for _, s := range l.steps {
			if s.BeforeCreate {
				a.Replace = append(a.Replace, s.address)
			}
		}
	}
	a.PlanDestroy = l.Op == naming.Destroy
	a.SkipRefresh = false
	return a.Plan(l.Dir.Plan(), true)
}

// mayBeFailedRead reports whether a provider has failed a plan, as it does if its cloud gives no answer.
func (l *lookout) mayBeFailedRead(out step.Outcome) bool {
	return out.Output != nil && out.Exit.Code == 1 && l.Steps.Stop.Cause() == nil && out.Class != runtime.FailureConfig && command.Refused(out.Output, l.Dir.Plan())
}

// matters reports whether the run has to wait for a step before it makes the planned changes.
func (l *lookout) matters(ctx context.Context, s *openStep, planned []runtime.Change) (bool, error) {
	var changed []string
	for _, c := range planned {
		if slices.Contains([]string{plan.Create, plan.Update, plan.Replace, plan.Delete}, c.Action) {
			changed = append(changed, c.Resource.Addr)
		}
	}
	if s.resumed || len(changed) == 0 {
		return s.resumed, nil
	}
	if l.graph == nil {
		g, err := command.GraphOrWarn(ctx, l.Runtime, l.Steps)
		if err != nil {
			return false, err
		}
		l.graph = &g
	}
	return s.holdsUp(changed, *l.graph), nil
}

func (l *lookout) statusOf(ctx context.Context, s *openStep, log *provider.Log) (provider.Status, error) {
	if s.Action != plan.Delete {
		return s.statusOfUpdate(log), nil
	}
	if !s.mayBeGoing(log) || time.Since(l.began) > deleteWait { // then the check of the run's own plan refuses it
		return provider.Status{}, nil
	}
	isSlow, err := l.finder.HasDeleteTimeout(ctx, s.change)
	if err != nil || !isSlow {
		return provider.Status{}, err
	}
	return provider.Status{Phase: provider.Busy, Text: "its delete has not ended"}, nil
}
