package report

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// cleaned returns a copy of the result so far, with secrets masked in free text such as a key of for_each, the ID of an
// object or an argument of --bin. It does not mask the fields that programs decide by or look up, such as kinds, lock
// IDs and the names of Kubernetes objects. Otherwise a password such as "apply" would change what the result says has
// run.
func (r *Report) cleaned() *result.Result {
	clean, address := r.console.Secrets.String, r.console.Secrets.Address
	c := r.doc
	c.State = cmp.Or(r.earlier.State, c.State)
	c.Runtime.Command = each(c.Runtime.Command, func(s *string) { *s = clean(*s) })
	c.Plan = changed(c.Plan, func(p *result.Plan) { p.Resources = each(p.Resources, r.cleanChange) })
	c.Drift = changed(c.Drift, func(d *result.Drift) { d.Resources = each(d.Resources, r.cleanChange) })
	c.Lock = changed(c.Lock, func(l *result.Lock) { l.Who, l.Operation = clean(l.Who), clean(l.Operation) })
	c.Unsaved = changed(WithEarlier(changed(c.Unsaved, r.nameList), r.earlier.unsaved(c.Recovery)), func(u *result.Unsaved) {
		u.Resources = each(u.Resources, func(u *result.UnsavedResource) { u.Address, u.ID = address(u.Address), clean(u.ID) })
	})
	c.Recovery = changed(c.Recovery, func(d *result.Recovery) {
		d.Resources = each(d.Resources, func(r *result.RecoveredResource) { r.Address, r.ID = address(r.Address), clean(r.ID) })
	})
	c.Error = changed(c.Error, r.cleanError)
	return &c
}

func (r *Report) cleanError(e *result.Error) {
	secrets := r.console.Secrets
	e.Tail = secrets.String(e.Tail)
	e.Resources = each(e.Resources, func(e *result.ErrorResource) {
		e.Address, e.Summary = secrets.Address(e.Address), secrets.String(e.Summary)
	})
}

// Masked returns an error as the result would have it.
func (r *Report) Masked(err error) *result.Error {
	return changed(r.errorOf(failure.From(err, r.stop)), r.cleanError)
}

func (r *Report) cleanChange(c *result.Change) { c.Address = r.console.Secrets.Address(c.Address) }

// changed returns a changed copy of p, or nil if p is nil.
func changed[T any](p *T, change func(*T)) *T {
	if p == nil {
		return nil
	}
	c := *p
	change(&c)
	return &c
}

// each returns a copy of list with changed elements, or nil if list is nil.
func each[T any](list []T, change func(*T)) []T {
	list = slices.Clone(list)
	for i := range list {
		change(&list[i])
	}
	return list
}
