package launch

import (
	"context"
	"errors"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/runner/naming"
)

// A pass of a watching launcher takes its lists from the watch, which may be behind. This file says
// what the pass may do on that basis. To wait or to report is harmless: the next event corrects it.

// errUnproven means that no Job was created, and that the pass or the list has to be repeated live.
var errUnproven = errors.New("the watch is no sufficient basis")

// attempt runs a pass, with the watch if there is one. known is shared by the passes of one call.
func (l *Launcher) attempt(ctx context.Context, newPass func() *pass, known *learnt) (*pass, error) {
	var slot string
	if w := l.watching(); w != nil {
		p := newPass()
		p.view = &view{watch: w, known: known, secrets: newWatchedSecrets(l.Clients.Secrets, w.secrets, p.id, known.secrets)}
		p.Clients.Secrets = p.view.secrets
		if err := p.run(ctx); !errors.Is(err, errUnproven) {
			return p, err
		}
		slot = p.slot
	}
	p := newPass()
	if slot != "" {
		p.slot = slot
		defer p.releaseSlot(slot)
	}
	return p, p.run(ctx)
}

// view is the watch as one pass uses it.
type view struct {
	watch   *watch
	known   *learnt
	secrets *watchedSecrets
}

// learnt is what the passes of one call have learnt from their own requests.
type learnt struct {
	// secrets has what the API server has last returned for each name.
	secrets map[string]*corev1.Secret
	// deleted has the Jobs that they have deleted. That request returns no version to wait for.
	deleted []types.UID
}

func nothingLearnt() *learnt { return &learnt{secrets: map[string]*corev1.Secret{}} }

// runs is [Clients.runs] followed by [Clients.addPods].
func (v *view) runs(ctx context.Context, o naming.Object) ([]Run, error) {
	text, err := selector(o, "")
	if err != nil {
		return nil, err
	}
	own, err := apilabels.Parse(text)
	if err != nil {
		return nil, err
	}
	jobs, hasJobs := v.watch.jobs.Select(ctx, own)
	pods, hasPods := v.watch.pods.Select(ctx, own)
	if !hasJobs || !hasPods {
		return nil, errUnproven
	}
	var runs []Run
	for _, job := range jobs {
		r, ok := runOf(o, job)
		if !ok || slices.Contains(v.known.deleted, job.UID) {
			continue
		}
		for _, pod := range pods {
			if !r.Booked && r.made(pod) {
				r.add(pod)
			}
		}
		if r.Finished && !r.Booked && !(plainSuccess(r, job) && v.showsConfig(ctx, r)) {
			return nil, errUnproven
		}
		runs = append(runs, r)
	}
	slices.SortStableFunc(runs, older)
	return runs, nil
}

// plainSuccess reports whether a finished run can be booked from what the watch shows. Its pod must
// be there with the result, or that would be lost. And it must have no outcome yet: the write that
// records one then proves that no other launcher has booked the run and gone on to the next.
func plainSuccess(r Run, job *batchv1.Job) bool {
	return r.Outcome == nil && r.evidence.Complete && job.Status.Failed == 0 && len(r.Pods) == 1 && !r.podRuns()
}

// showsConfig reports whether the watch has seen the run's config Secret, and so every backup that
// was made before the run.
func (v *view) showsConfig(ctx context.Context, r Run) bool {
	parts, _ := v.watch.secrets.Select(ctx, apilabels.SelectorFromSet(apilabels.Set{LabelConfig: r.Name}))
	return slices.ContainsFunc(parts, func(s *metav1.PartialObjectMetadata) bool { return s.Name == configName(r.Name) })
}

// showsNoState reports whether the watch knows of no Secret of the state. v may be nil.
func (v *view) showsNoState(ctx context.Context, o naming.Object) bool {
	if v == nil {
		return false
	}
	chunks, ok := v.watch.secrets.Select(ctx, apilabels.SelectorFromSet(naming.StateSelector(naming.Suffix(o))))
	return ok && len(chunks) == 0
}

// needsLiveLists reports whether an action changes the state's Secrets without a check that would
// show that the watch was behind. A start has one, see [watchedSecrets.confirm].
func needsLiveLists(a Action) bool { return a == Cleanup || a == Repair || a == Release }

// untried reports whether no Job can have done anything for the object, even one that the watch has
// missed: there is neither a lock Lease nor a state, and both were read live. A Job that has got
// that far since has written a Secret, which [watchedSecrets.confirm] notices. v may be nil.
func (v *view) untried(o Observed, d Decision) bool {
	return v != nil && !v.secrets.unconfirmable && len(o.Runs) == 0 && o.State.Version == "" && d.LockVersion == noLockVersion
}
