package statesrv

import (
	"context"
	"net/http"
)

// Lock grants the lock with the lock info in body, or returns a [Refusal] (423) with the holder. If
// the caller already holds the lock with this ID, it succeeds and returns that lock, because
// clients repeat a LOCK whose answer was lost.
func (s *States) Lock(ctx context.Context, name string, body []byte, by Caller) (*Lock, error) {
	info, bad := ParseLockInfo(body)
	if bad == nil {
		bad = checkCreated(body)
	}
	ev := s.newEvent(ActionLock, by).from(info)
	h, err := s.change(ctx, name, ev, func(h *head) (bool, error) {
		switch {
		case bad != nil:
			return false, bad
		case h.Lock == nil:
			h.Lock = &Lock{Info: info, Since: ev.Time, By: ev.By}
			return true, nil
		case h.Lock.Info.ID == info.ID:
			return false, nil
		}
		return false, (&Refusal{Status: http.StatusLocked,
			Message: "the state is locked: " + h.Lock.String()}).heldBy(h.Lock)
	})
	if err != nil {
		return nil, err
	}
	return h.Lock, nil
}

// Holder returns the current lock, or nil if there is none.
func (s *States) Holder(ctx context.Context, name string) (*Lock, error) {
	h, err := s.headOf(ctx, name)
	if err != nil {
		return nil, err
	}
	return h.Lock, nil
}
