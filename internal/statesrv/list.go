package statesrv

import (
	"context"
	"errors"
	"syscall"
)

// Status is what a list shows about one state.
type Status struct {
	Name string `json:"name"`
	// Current is nil if there is no state: it was never written, or was deleted.
	Current *Version `json:"current"`
	Deleted bool     `json:"deleted,omitempty"`
	Lock    *Lock    `json:"lock"`
	// Versions counts all versions, including pruned ones.
	Versions int `json:"versions"`
	// Error says why the state cannot be read. It is only set in a list.
	Error string `json:"error,omitempty"`
}

// StatusPage is one page of the list of states. They are sorted by name, as if each "/" in a name were "%2F".
type StatusPage struct {
	States []Status `json:"states"`
	// Next is the value to pass as the parameter "after" in the next call of [States.List]. It is "" if this is the
	// last page.
	Next string `json:"next,omitempty"`
}

// Status returns the status of one state, even if it never existed.
func (s *States) Status(ctx context.Context, name string) (Status, error) {
	h, err := s.headOf(ctx, name)
	if err != nil {
		return Status{}, err
	}
	return Status{Name: name, Current: h.Current, Deleted: h.Deleted, Lock: h.Lock, Versions: h.Last}, nil
}

// List returns one page of at most limit states. The page starts behind the state whose name is passed as after, and
// has only the states for which the filter keep returns true. A limit below 1 counts as 1, and a nil filter accepts all
// states. States that were never written and are not locked are omitted.
func (s *States) List(ctx context.Context, after string, limit int, keep func(name string) bool) (StatusPage, error) {
	page, limit := StatusPage{States: []Status{}}, max(limit, 1)
	for dir, err := range s.store.List(ctx, "") {
		if err != nil {
			return page, err
		}
		name, ok := nameOf(dir)
		if !ok || dir <= dirOf(after) || keep != nil && !keep(name) {
			continue
		}
		if len(page.States) == limit {
			page.Next = page.States[limit-1].Name
			return page, nil
		}
		st, err := s.Status(ctx, name)
		if ctx.Err() != nil {
			return page, ctx.Err()
		}
		if looseFile(err) {
			continue
		}
		if err != nil { // one damaged state must not hide the others
			st = Status{Name: name, Error: err.Error()}
		}
		if st.Versions > 0 || st.Lock != nil || st.Error != "" {
			page.States = append(page.States, st)
		}
	}
	if len(page.States) == 0 { // An empty list may also mean that the whole store is gone.
		return page, s.present(ctx)
	}
	return page, nil
}

// looseFile reports whether err means that something with the name of a state is just a file next
// to the states, such as a README. That is neither a state nor damage.
func looseFile(err error) bool { return errors.Is(err, syscall.ENOTDIR) }

// Ready returns nil if the store can be read, is still where it was, and is not known to be
// unwritable.
func (s *States) Ready(ctx context.Context) error {
	if err := s.writable(); err != nil {
		return err
	}
	if _, _, err := s.loadRecord(ctx, "ready"); err != nil {
		return err
	}
	return s.present(ctx)
}
