package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
)

// ErrUnproven means that a store does not enforce conditional writes, so two writers could get the same lock. Do not
// serve from it.
var ErrUnproven = errors.New("this store does not enforce conditional writes")

// ProofDir is the directory for the test records of [Prove]. An interrupted Prove may leave some there.
const ProofDir = "%probe"

// provers is how many writers race in [Prove], and proofRounds how often they do. With fewer, a store could pass by
// luck although it checks the condition and writes in two separate steps.
const (
	provers     = 32
	proofRounds = 3
)

// Many is a store that can be reached through several servers. Each server may enforce conditional writes among its own
// clients but not against those of another server, so [Prove] uses them all.
type Many interface {
	// Endpoints returns one store per server. All have the same records.
	Endpoints() []Store
}

// Prove tests whether s enforces conditional writes among concurrent writers: only one Create and only one Swap may
// win, a stale Swap must be refused, and every reader must see the winner at once. If not, it returns an error that
// wraps [ErrUnproven]. Any other error means that the test could not be carried out. It also removes and lists records,
// to find out whether the permissions for that are missing.
//
// If s is a [Many], the writers are spread over all of its servers. The test takes about 500 small requests on records
// below [ProofDir], which it removes.
func Prove(ctx context.Context, s Store) error {
	doors := []Store{s}
	if m, ok := s.(Many); ok {
		doors = m.Endpoints()
	}
	for range proofRounds {
		p := proof{key: ProofDir + "/" + rand.Text(), doors: doors}
		err := p.run(ctx)
		removed := s.Remove(context.WithoutCancel(ctx), p.key) // any record that is left does no harm
		switch {
		case err != nil:
			return err
		case removed != nil:
			return fmt.Errorf("prove that what was written can be removed: %w", removed)
		}
	}
	for _, err := range s.List(ctx, ProofDir) {
		if err != nil {
			return fmt.Errorf("prove that records can be listed: %w", err)
		}
	}
	return nil
}

// proof is one round of Prove.
type proof struct {
	key   string
	doors []Store
}

func (p proof) run(ctx context.Context) error {
	first, err := p.one(ctx, "creations of one record", ErrExists, func(s Store, data []byte) (Revision, error) {
		return s.Create(ctx, p.key, data)
	})
	if err != nil {
		return err
	}
	second, err := p.one(ctx, "swaps of one revision", ErrConflict, func(s Store, data []byte) (Revision, error) {
		return s.Swap(ctx, p.key, first, data)
	})
	if err != nil {
		return err
	}
	return p.stale(ctx, first, second)
}

// one lets many writers race and returns the revision of the winner. It is an error if more or
// fewer than one win.
func (p proof) one(ctx context.Context, what string, lost error, write func(Store, []byte) (Revision, error)) (Revision, error) {
	won, err := p.race(ctx, lost, write)
	if err != nil {
		return "", fmt.Errorf("prove that one of many %s succeeds: %w", what, err)
	}
	if len(won) != 1 {
		return "", fmt.Errorf("%w: %d of %d %s succeeded", ErrUnproven, len(won), provers, what)
	}
	return won[0], p.read(ctx, won[0])
}

// race starts all writers at once, and returns the revisions of those that succeed. The parameter lost is the error
// that a losing writer should get, and any other error is returned.
func (p proof) race(ctx context.Context, lost error, write func(Store, []byte) (Revision, error)) ([]Revision, error) {
	var (
		mu           sync.Mutex
		won          []Revision
		fault        error
		ready, group sync.WaitGroup
	)
	start := make(chan struct{})
	ready.Add(provers)
	for i := range provers {
		group.Go(func() {
			door := p.doors[i%len(p.doors)]
			_, err := door.Get(ctx, p.key) // opens a connection, so that all writes start at the same time
			ready.Done()
			<-start
			var rev Revision
			if err == nil || errors.Is(err, ErrNotFound) {
				rev, err = write(door, []byte(rand.Text()))
			}
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				won = append(won, rev)
			case !errors.Is(err, lost):
				fault = err
			}
		})
	}
	ready.Wait()
	close(start)
	group.Wait()
	return won, fault
}

func (p proof) stale(ctx context.Context, old, now Revision) error {
	for _, door := range p.doors {
		_, err := door.Swap(ctx, p.key, old, []byte(rand.Text()))
		switch {
		case err == nil:
			return fmt.Errorf("%w: a swap of an old revision succeeded", ErrUnproven)
		case !errors.Is(err, ErrConflict):
			return fmt.Errorf("prove that a swap of an old revision is refused: %w", err)
		}
	}
	return p.read(ctx, now)
}

// read checks that every server returns the winning value.
func (p proof) read(ctx context.Context, want Revision) error {
	for _, door := range p.doors {
		rec, err := door.Get(ctx, p.key)
		if err != nil {
			return fmt.Errorf("prove that the value written is read: %w", err)
		}
		if rec.Revision != want {
			return fmt.Errorf("%w: the value read back is not the one that won", ErrUnproven)
		}
	}
	return nil
}
