package store

import "context"

// Reserver is a store that can reserve disk space for a later swap, so that the swap works even if the disk is full by
// then.
type Reserver interface {
	// Reserve sets space aside for one swap of the record that is about to be created with this key and data.
	Reserve(ctx context.Context, key string, data []byte) error
}

// Reserve calls Reserve if s is a [Reserver]. Other stores do not need it.
func Reserve(ctx context.Context, s Store, key string, data []byte) error {
	if r, ok := s.(Reserver); ok {
		return r.Reserve(ctx, key, data)
	}
	return nil
}
