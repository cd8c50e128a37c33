package statesrv

import "context"

// DeleteRequest asks to delete a state.
type DeleteRequest struct {
	// ID is the ID of the caller's lock, or "" if it has none.
	ID string
	By Caller
}

// Delete deletes a state. Like a write, it needs the ID of the lock if the state is locked, and otherwise returns a
// [Refusal]. The history is kept and can be restored. Deleting an absent state succeeds.
func (s *States) Delete(ctx context.Context, name string, req DeleteRequest) error {
	ev := s.newEvent(ActionDelete, req.By)
	ev.LockID = clip(req.ID)
	_, err := s.change(ctx, name, ev, func(h *head) (bool, error) {
		if err := mayWrite(h.Lock, req.ID, s.rules.RequireLock); err != nil {
			return false, err
		}
		if h.Current == nil {
			return false, nil
		}
		if h.Lock != nil {
			ev.from(h.Lock.Info)
		}
		ev.Serial = h.Current.Serial
		h.Current, h.Deleted = nil, true
		return true, nil
	})
	return err
}
