package statesrv

import (
	"bytes"
	"context"
)

// UnlockRequest says which lock to release.
type UnlockRequest struct {
	// Body is what the client sends: the info of its lock, only an ID (OpenTofu's force-unlock), or
	// nothing (Terraform's).
	Body []byte
	// ID is the lock ID from outside the body, such as the query parameter ID. It may be "".
	ID string
	By Caller
}

// Unlock releases the lock with the ID that the caller presents. If someone else holds the lock, it returns a [Refusal]
// (409) with the holder. A request without an ID is refused too, unless [Rules.AllowEmptyUnlock] is set.
//
// If the state is not locked, Unlock does nothing, and returns false without an error: the answer to an earlier request
// may have been lost.
func (s *States) Unlock(ctx context.Context, name string, req UnlockRequest) (held bool, err error) {
	info, bad := req.info()
	action := ActionUnlock
	if info.onlyID() {
		action = ActionForceUnlock
	}
	ev := s.newEvent(action, req.By).from(info)
	_, err = s.change(ctx, name, ev, func(h *head) (bool, error) {
		held = h.Lock != nil
		if bad != nil || !held {
			return false, bad
		}
		if err := mayUnlock(h.Lock, info.ID, s.rules.AllowEmptyUnlock); err != nil {
			return false, err
		}
		if info.ID == "" {
			ev.Note = "the request had no lock ID"
		}
		ev.held(h.Lock)
		h.Lock = nil
		return true, nil
	})
	return held && err == nil, err
}

// info returns the request's lock info, from Body or else from ID. It is an error if the two have different IDs.
func (r UnlockRequest) info() (LockInfo, error) {
	if len(bytes.TrimSpace(r.Body)) == 0 {
		if r.ID == "" {
			return LockInfo{}, nil
		}
		return LockInfo{ID: r.ID}, checkLockID(r.ID)
	}
	info, err := ParseLockInfo(r.Body)
	if err == nil && r.ID != "" && r.ID != info.ID {
		err = badRequest("the ID in the body is not the one in ?ID=")
	}
	return info, err
}

// ForceUnlockRequest is an administrator's request to release a lock.
type ForceUnlockRequest struct {
	// ID is the ID of the lock to release. If ID is empty and Any is true, whichever lock is held is released.
	ID  string
	Any bool
	// Who is the administrator's name. The event has this name and the holder's.
	Who string
	By  Caller
}

// ForceUnlock releases a lock that its holder cannot release, and returns it, or nil if there was
// none. It returns a [Refusal] if the lock has another ID than the given one.
func (s *States) ForceUnlock(ctx context.Context, name string, req ForceUnlockRequest) (*Lock, error) {
	ev := s.newEvent(ActionForceUnlock, req.By).from(LockInfo{ID: req.ID, Who: req.Who})
	var broken *Lock
	_, err := s.change(ctx, name, ev, func(h *head) (bool, error) {
		broken = nil // may be left from an earlier try
		if req.ID == "" && !req.Any {
			return false, badRequest("say which lock to release, by its ID, or that any will do")
		}
		if h.Lock == nil {
			return false, nil
		}
		if err := mayUnlock(h.Lock, req.ID, req.Any); err != nil {
			return false, err
		}
		broken = h.Lock
		ev.held(broken)
		h.Lock = nil
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	return broken, nil
}
