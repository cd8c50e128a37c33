package runner

import (
	"context"
	"os"
	"path/filepath"
	"sync"

	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// lister stores the list of all changes that a step is about to make where the list outlives the
// run. A result has room for only a few dozen resources, and is lost if the pod's node is. The list
// then shows what may exist without being in any saved state. It is written once, because the
// runner may create a ConfigMap but not change it, and in the background, so that it never delays
// the step.
type lister struct {
	run     *run
	step    step
	places  []shelf
	ctx     context.Context
	cancel  context.CancelFunc
	writing sync.WaitGroup
}

func (r *run) newLister(ctx context.Context, s step) *lister {
	l := &lister{run: r, step: s, places: r.shelves()}
	l.ctx, l.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return l
}

// list starts writing the list.
func (l *lister) list(planned []runtime.Change) {
	if !l.step.changes {
		return
	}
	l.writing.Go(func() {
		list := l.run.changeList(l.step.name, planned)
		if len(list.Resources) == 0 {
			return
		}
		ctx, cancel := context.WithTimeout(l.ctx, lookTimeout)
		defer cancel()
		if where := l.run.keep(ctx, l.places, changesDocument, list.Encode(maxDocument)); where != "" {
			l.run.report.setListed(where)
		}
	})
}

// end cancels writing the list. Call it when the step has ended, because the list is not needed any
// more.
func (l *lister) end() {
	l.cancel()
	l.writing.Wait()
}

// changeList returns the real changes among the planned ones, without secrets.
func (r *run) changeList(step string, planned []runtime.Change) result.ChangeList {
	list := result.ChangeList{Op: string(r.opts.Op), Step: step}
	for _, c := range planned {
		switch c.Action {
		case plan.Create, plan.Update, plan.Replace, plan.Delete:
			list.Resources = append(list.Resources, result.Change{Address: r.redact.Address(c.Resource.Addr), Action: c.Action})
		}
	}
	return list
}

// setListed makes the result name the list as long as it has unsaved resources.
func (rp *report) setListed(where string) {
	rp.update(func(res *result.Result) {
		rp.listed = where
		if u := res.Unsaved; u != nil {
			named := *u
			named.Planned = where
			res.Unsaved = &named
		}
	})
	rp.saveSoon()
}

// dropLists removes the lists of earlier local runs once none of their changes is unsaved.
func (r *run) dropLists() {
	if r.report.Unsaved != nil || r.report.earlier != nil || r.rt == nil {
		return
	}
	for _, path := range r.legacy.lists {
		if filepath.Dir(path) == filepath.Join(r.local.dir, resultsDir) {
			_ = os.Remove(path)
		}
	}
}

// discardList removes a list that was not needed. A list in a ConfigMap stays as long as its Job:
// the runner may not delete it.
func (r *run) discardList() {
	if filepath.IsAbs(r.report.listed) && r.report.Unsaved == nil {
		if err := os.Remove(r.report.listed); err != nil {
			r.log.Warn("the list of changes could not be removed", "error", err)
		}
	}
}
