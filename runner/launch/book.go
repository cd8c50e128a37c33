package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/event"
	"github.com/captf/captf-runner/runner/lease"
)

// bookAll books every finished run. Every step can be repeated without changing anything; the last
// one marks the run as booked.
func (p *pass) bookAll(ctx context.Context) error {
	for _, r := range p.report.Decision.Book {
		err := p.book(ctx, &r)
		if errors.Is(err, errMoved) {
			p.report.After = changedAfter
			return nil // the other launcher continues, or the next pass does
		}
		if err != nil {
			return fmt.Errorf("job %s: %w", r.Name, err)
		}
		r.Booked = true
		p.report.Booked = append(p.report.Booked, r)
		p.metrics().JobEnded(p.id, r.Op, r.result(), r.FinishedAt.Sub(r.CreatedAt))
	}
	p.report.Again = true
	return p.prune(ctx)
}

func (p *pass) book(ctx context.Context, r *Run) error {
	for _, step := range []func(context.Context, *Run) error{
		p.record, p.keepState, p.tell, p.removeConfig, p.leave, p.mark,
	} {
		if err := step(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

// tell sends the events about the outcome.
func (p *pass) tell(ctx context.Context, r *Run) error {
	if r.ForceUnlock != "" { // the launcher may have died after it created the Job and before it sent this event
		if err := p.send(ctx, *r, r.Name, forceUnlocked(r.Name, r.ForceUnlock)); err != nil {
			return err
		}
	}
	if r.Outcome.Verdict == StateUnsaved {
		if err := p.send(ctx, *r, r.Name, event.New(event.StateRescued, "job %s: %s", r.Name, r.Outcome.Message)); err != nil {
			return err
		}
	}
	return p.send(ctx, *r, r.Name, jobEnded(r))
}

func jobEnded(r *Run) event.Event {
	reason := event.JobFailed
	switch r.Outcome.Verdict {
	case Succeeded:
		return event.New(event.JobSucceeded, "job %s", r.Name)
	case Interrupted:
		reason = event.JobInterrupted
	}
	return event.New(reason, "job %s: %s: %s", r.Name, cmp.Or(r.Outcome.Reason, string(r.Outcome.Verdict)), r.Outcome.Message)
}

func forceUnlocked(job, id string) event.Event {
	return event.New(event.ForceUnlocked, "job %s releases lock %s, whose holder is gone", job, id)
}

// leave releases the leases that the Job was admitted with.
func (p *pass) leave(ctx context.Context, r *Run) error {
	return p.gate().Leave(ctx, lease.Claim{Object: p.id, Op: r.Op, Job: r.Name})
}

func (p *pass) mark(ctx context.Context, r *Run) error {
	return p.annotate(ctx, r, AnnotationBooked, "true")
}

// prune deletes the oldest booked Jobs.
func (p *pass) prune(ctx context.Context) error {
	for _, r := range p.seen.prunable(p.keep()) {
		err := p.Clients.Jobs.Delete(ctx, r.Name, metav1.DeleteOptions{
			Preconditions: &metav1.Preconditions{UID: &r.UID}, PropagationPolicy: new(metav1.DeletePropagationBackground),
		})
		if err != nil && !absent.Is(err) && !apierrors.IsConflict(err) {
			return fmt.Errorf("delete job %s: %w", r.Name, err)
		}
		if p.view != nil {
			p.view.known.deleted = append(p.view.known.deleted, r.UID)
		}
	}
	return nil
}
