package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
)

// Placed is a store that can tell whether its location, such as a directory or a bucket, was removed, emptied or
// replaced while it was open. If so, a missing record does not mean that it was never written.
type Placed interface {
	// Claim remembers the location, and marks it if that is needed to recognise it. A server calls
	// it before it serves anything.
	Claim(ctx context.Context) error
	// Present returns nil if the location is still the one that was claimed, or if none was.
	Present(ctx context.Context) error
}

// Claim calls Claim if s is a [Placed].
func Claim(ctx context.Context, s Store) error {
	p, ok := s.(Placed)
	if !ok {
		return nil
	}
	if err := p.Claim(ctx); err != nil {
		return fmt.Errorf("mark the store: %w", err)
	}
	return nil
}

// MarkKey is the key of the record that identifies a store shared by several machines. It sorts before the keys of all
// states, so anyone who deletes all records in order deletes it first, and the server notices.
const MarkKey = "%place"

// Mark helps to implement [Placed] for a store that has no identity of its own. The first server creates a record with
// random text under [MarkKey], and each server checks later that this text is still there.
type Mark struct {
	mu   sync.Mutex
	text string // the mark's text as Claim has read it; "" before that
}

// Claim reads the mark of s, or creates it.
func (m *Mark) Claim(ctx context.Context, s Store) error {
	rec, err := s.Get(ctx, MarkKey)
	if errors.Is(err, ErrNotFound) {
		if _, err = s.Create(ctx, MarkKey, []byte(rand.Text())); err != nil && !errors.Is(err, ErrExists) {
			return err
		}
		rec, err = s.Get(ctx, MarkKey)
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.text = string(rec.Data)
	return nil
}

// Present compares the mark of s with the claimed one.
func (m *Mark) Present(ctx context.Context, s Store) error {
	m.mu.Lock()
	claimed := m.text
	m.mu.Unlock()
	if claimed == "" {
		return nil
	}
	rec, err := s.Get(ctx, MarkKey)
	switch {
	case errors.Is(err, ErrNotFound):
		return errors.New("the record " + MarkKey + " is gone: the whole store was removed or emptied, or that record alone; " +
			"put back what is missing, or start the server again: it takes the store as it is then")
	case err != nil:
		return err
	case string(rec.Data) != claimed:
		return errors.New("the store is another one than at the start of this server: put the old one back, or start the server again")
	}
	return nil
}
