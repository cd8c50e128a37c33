package dir

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

const (
	shared    = unix.LOCK_SH
	exclusive = unix.LOCK_EX
)

// flock waits until it gets a lock on the file, or ctx ends. It polls instead of blocking in the
// kernel, so that a stopped process elsewhere cannot hang this one forever.
func flock(ctx context.Context, fd int, name string, mode int) error {
	for wait := 100 * time.Microsecond; ; wait = min(2*wait, 10*time.Millisecond) {
		ok, err := tryFlock(fd, name, mode)
		if ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("lock %s: another process holds it: %w", name, ctx.Err())
		case <-time.After(wait):
		}
	}
}

func tryFlock(fd int, name string, mode int) (bool, error) {
	err := retry("lock", "", name, func() error { return unix.Flock(fd, mode|unix.LOCK_NB) })
	if errors.Is(err, unix.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}

func (f *file) lock(ctx context.Context, mode int) error { return flock(ctx, f.fd, f.name, mode) }

// locked runs fn while holding the directory's flock, which p.Close releases.
func (p *place) locked(ctx context.Context, fn func() error) error {
	if err := p.file.lock(ctx, exclusive); err != nil {
		return err
	}
	return fn()
}

// share takes the shared lock on usersFile, by which other processes see that this one uses the directory.
func (s *Store) share(ctx context.Context) error {
	return flock(ctx, int(s.users.Fd()), usersFile, shared)
}

// Alone implements store.Sole. It needs the exclusive lock on a file that every user of the
// directory has locked shared.
func (s *Store) Alone(ctx context.Context, fn func() error) (ran bool, err error) {
	// Take the shared lock again in any case: the kernel may drop it even if it does not grant the exclusive one.
	defer func() { err = errors.Join(err, s.share(ctx)) }()
	if ran, err = tryFlock(int(s.users.Fd()), usersFile, exclusive); !ran {
		return false, err
	}
	return true, fn()
}
