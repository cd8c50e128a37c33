package store

import "context"

// Keeper is a store that has a cheaper way than Create to write a record that will never be swapped, and whose revision
// is therefore not needed.
type Keeper interface {
	// Keep is Create without the revision.
	Keep(ctx context.Context, key string, data []byte) error
}

// Keep creates a record that is never swapped. It returns ErrExists if there is one already, and
// ErrUnknown if the answer was lost.
func Keep(ctx context.Context, s Store, key string, data []byte) error {
	if k, ok := s.(Keeper); ok {
		return k.Keep(ctx, key, data)
	}
	_, err := s.Create(ctx, key, data)
	return err
}
