package statesrv

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// Refusal is the error for a request that the rules do not allow. Repeating the request without a
// change gives the same answer. Every other error of this package is either damage, an
// [ErrDamaged], or a fault of the store, which may be transient.
type Refusal struct {
	// Status is the HTTP status of the response, a 4xx.
	Status int
	// Message tells people what is wrong and what to do.
	Message string
	// Holder is somebody else's lock, if that is the reason for the refusal.
	Holder *Lock
}

func (r *Refusal) Error() string { return r.Message }

// refusalOf returns the refusal in err, or nil.
func refusalOf(err error) *Refusal {
	r, _ := errors.AsType[*Refusal](err)
	return r
}

func badRequest(format string, args ...any) *Refusal {
	return &Refusal{Status: http.StatusBadRequest, Message: fmt.Sprintf(format, args...)}
}

func conflict(format string, args ...any) *Refusal {
	return &Refusal{Status: http.StatusConflict, Message: fmt.Sprintf(format, args...)}
}

func forbidden(format string, args ...any) *Refusal {
	return &Refusal{Status: http.StatusForbidden, Message: fmt.Sprintf(format, args...)}
}

func notFound(format string, args ...any) *Refusal {
	return &Refusal{Status: http.StatusNotFound, Message: fmt.Sprintf(format, args...)}
}

// Forbid returns the refusal (403) for something that a user may not do to a state. The [Action] is "" for a read. An
// attempt to change an existing state is recorded as an event. An attempt on a state that does not exist is not,
// because a user without any rights could then fill the store with event logs.
func (s *States) Forbid(ctx context.Context, who Identity, name string, what Action, by Caller) *Refusal {
	r := who.forbid(name, what != "")
	if what == "" {
		return r
	}
	if _, rev, err := s.loadRecord(ctx, name); err == nil && rev != "" {
		s.recordRefusal(ctx, name, s.newEvent(what, by), r)
	}
	return r
}

// heldBy adds the holder to a refusal.
func (r *Refusal) heldBy(l *Lock) *Refusal {
	r.Holder = l
	return r
}
