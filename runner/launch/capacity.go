package launch

import (
	"context"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/runner/naming"
)

// allJobs selects the Jobs of every launcher.
const allJobs = naming.LabelManaged + "=true," + LabelOp

// unansweredFor is how long a Job keeps its slot if the request that creates it had no clear answer.
const unansweredFor = 10 * time.Second

// takeSlot reserves a slot for the Job, or puts the object into the queue.
func (p *pass) takeSlot(ctx context.Context, job string) (bool, error) {
	if p.MaxRunning <= 0 || job == p.slot {
		return true, nil
	}
	p.memory().admitting.Lock()
	defer p.memory().admitting.Unlock()
	free, err := p.freeSlots(ctx, job)
	if err != nil {
		return false, err
	}
	ref := p.ref
	ref.Namespace = p.id.Namespace
	defer p.watching().nudge() // a slot may have come free since the count
	return p.memory().queue.Ask(p.id, ref, job, free, p.now()), nil
}

// releaseSlot ends the reservation. From here on the Job itself counts, if there is one.
func (p *pass) releaseSlot(job string) {
	if p.MaxRunning > 0 && p.unanswered {
		p.memory().queue.Expire(job, p.now().Add(unansweredFor))
		return
	}
	p.memory().queue.Release(job)
	p.watching().nudge()
}

// leaveQueue gives up the object's place, unless it still waits for a slot.
func (p *pass) leaveQueue() {
	if p.report.Decision.Reason != ReasonTooManyJobs && p.memory().queue.Leave(p.id) {
		p.watching().nudge()
	}
}

// freeSlots counts the slots that no Job other than own has or has reserved. It reads the reservations
// first: one that ends meanwhile is counted, whether or not its Job is seen.
func (l *Launcher) freeSlots(ctx context.Context, own string) (int, error) {
	taken := l.memory().queue.Starting(l.now())
	running, err := l.running(ctx)
	if err != nil {
		return 0, fmt.Errorf("count the running jobs: %w", err)
	}
	taken = slices.DeleteFunc(taken, func(job string) bool { return job == own || slices.Contains(running, job) })
	return l.MaxRunning - len(running) - len(taken), nil
}

// running returns the names of the namespace's Jobs that have not finished.
func (l *Launcher) running(ctx context.Context) (names []string, err error) {
	if w := l.watching(); w != nil {
		if jobs, ok := w.jobs.Select(ctx, apilabels.SelectorFromSet(apilabels.Set{labelRunning: "true"})); ok {
			for _, job := range jobs {
				names = append(names, job.Name)
			}
			return names, nil
		}
	}
	list, err := l.Clients.Jobs.List(ctx, metav1.ListOptions{
		LabelSelector: allJobs,
		FieldSelector: "status.successful=0", // most Jobs are old successes
	})
	if err != nil {
		return nil, err
	}
	for i := range list.Items {
		if takesSlot(&list.Items[i]) {
			names = append(names, list.Items[i].Name)
		}
	}
	return names, nil
}

// takesSlot reports whether a Job counts as running. job may be nil.
func takesSlot(job *batchv1.Job) bool {
	if job == nil {
		return false
	}
	finished, _ := finishedAt(job)
	return !finished
}
