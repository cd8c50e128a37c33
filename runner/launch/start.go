package launch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/event"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// start creates the Job if the policy and the leases allow it. It first checks everything that
// needs no write.
func (p *pass) start(ctx context.Context) error {
	switch lacking, err := p.missedVariable(ctx); {
	case err != nil:
		return err
	case lacking != nil:
		p.postpone(awaiting(lacking))
		return nil
	}
	data, err := p.render(ctx)
	if err != nil {
		return err
	}
	order, job, err := p.seen.order(p.ref, p.report.Decision, len(data))
	if err != nil {
		p.refuse(ReasonInvalidTemplate, err)
		return nil
	}
	config, err := p.config(order, data)
	if err != nil {
		return err
	}
	if p.Policy != nil {
		if refusal := p.Policy(ctx, order); refusal != nil {
			p.refuse(ReasonPolicy, refusal)
			return nil
		}
	}
	switch taken, err := p.takeSlot(ctx, order.Name); {
	case err != nil:
		return err
	case !taken:
		p.postpone(crowded(p.seen, p.MaxRunning, p.watching() != nil))
		return nil
	}
	err = p.launch(ctx, order, job, config)
	if errors.Is(err, errUnproven) { // at the end of the queue, the object would never get past a slow watch
		p.slot = order.Name
		return err
	}
	p.releaseSlot(order.Name)
	return err
}

// launch takes the leases, and creates the Job unless something has changed before they were held.
func (p *pass) launch(ctx context.Context, order Order, job *batchv1.Job, config []*corev1.Secret) error {
	admitted, err := p.gate().Enter(ctx, lease.Claim{
		Object: p.id, Op: order.Desired.Op, Job: order.Name, Deadline: order.Template.Deadline, PodGrace: order.Template.Grace,
	})
	if err != nil {
		return err
	}
	if !admitted.Admitted() {
		p.postpone(leased(admitted.Reason, admitted.Jobs))
		return nil
	}
	if !p.view.untried(p.seen, p.report.Decision) {
		runs, err := p.Clients.runs(ctx, p.id, LabelOp)
		if err != nil {
			return err
		}
		if d := overtaken(p.seen, runs); d != nil {
			if !slices.ContainsFunc(runs, func(r Run) bool { return !r.Booked }) { // otherwise the lease stands for that run
				p.takeBack(ctx, admitted)
			}
			p.decide(*d)
			return nil
		}
	}
	if err = orMoved(p.chunks().Claim(ctx, p.set)); err == nil {
		err = p.prepare(ctx, order, config)
	}
	if err == nil && p.view != nil && !p.view.secrets.confirm(ctx) { // prepare has written the config Secret
		p.takeBack(ctx, admitted)
		return errUnproven
	}
	if err == nil {
		err = p.markPartial(ctx, order)
	}
	if errors.Is(err, errMoved) {
		p.decide(outdated("the state"))
		return nil
	}
	if err == nil {
		within, cancel := context.WithDeadline(ctx, admitted.CreateBefore)
		defer cancel()
		err = p.create(within, order, job)
	}
	if refusedForGood(err) && p.report.Created == "" {
		p.takeBack(ctx, admitted)
	}
	return err
}

func (p *pass) refuse(reason string, why error) {
	p.decide(*refuse(reason, "%v", why))
}

// order builds the Job that was decided on. An error is due to the template, and stays until the
// template changes.
func (o Observed) order(owner corev1.ObjectReference, d Decision, configParts int) (Order, *batchv1.Job, error) {
	name, err := naming.JobName(o.Object, o.Desired.Op, d.Attempt, o.Desired.InputsHash, o.Desired.Tick)
	if err != nil {
		return Order{}, nil, err
	}
	order := Order{
		Object: o.Object, Reference: owner, Desired: o.Desired, Template: o.Template, Name: name,
		ForceUnlock: d.ForceUnlock, LockVersion: d.LockVersion, StateVersion: o.State.Version,
		Chunks: o.Copy.Chunks, Resources: o.Copy.Resources, BaseHash: o.baseHash(), ConfigParts: configParts,
	}
	order.Template.OwnBackend = o.Template.OwnBackend || o.State.elsewhere()
	job, err := NewJob(order)
	return order, job, err
}

// create creates the Job. If it exists already, it is the same Job, because the name is derived
// from what it does: the answer to an earlier request was lost.
func (p *pass) create(ctx context.Context, o Order, job *batchv1.Job) error {
	made, err := p.Clients.Jobs.Create(ctx, job, metav1.CreateOptions{})
	p.unanswered = err != nil && !refusedForGood(err)
	switch {
	case apierrors.IsAlreadyExists(err):
		p.report.After = changedAfter
		return nil
	case err != nil:
		return fmt.Errorf("create job %s: %w", job.Name, err)
	}
	p.watching().wrote(made)
	p.report.Created, p.report.After = made.Name, followAfter
	p.ownConfig(ctx, made)
	run, _ := runOf(p.id, made)
	if o.ForceUnlock != "" {
		p.metrics().ForceUnlocked(p.id)
		if err := p.send(ctx, run, run.Name, forceUnlocked(run.Name, o.ForceUnlock)); err != nil {
			return err
		}
	}
	return p.tellForeign(ctx, run)
}

// waits reports a wait, and who holds the lock if someone other than the object's Jobs does.
func (p *pass) waits(ctx context.Context) {
	p.metrics().Waited(p.id, p.report.Decision.Reason)
	if err := p.tellForeign(ctx, Run{}); err != nil {
		p.log().Warn("the event could not be sent", "object", p.id.String(), "error", err)
	}
}

// tellForeign sends an event about a lock that is held by someone other than the object's Jobs.
func (p *pass) tellForeign(ctx context.Context, r Run) error {
	if p.seen.Lock == nil || p.seen.Lock.Verdict != lock.Foreign {
		return nil
	}
	held := p.seen.Lock.Lock
	return p.send(ctx, r, held.Holder, event.New(event.StateLocked, "%s: it is not one of the object's Jobs, so its lock stays", held.Info))
}
