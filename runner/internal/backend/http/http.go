// Package http reads and releases the lock of an http backend.
//
// It never leaves a release to the runtime's force-unlock. That command sends no lock ID in Terraform, and in OpenTofu
// before 1.10. So a server that checks IDs refuses it, and any other server releases whichever lock it has.
package http

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/lock"
)

// Backend is a state on an HTTP state server. The standard protocol can only take and release a lock. statesrv, this
// project's server, can also show it. Fence does nothing, since every write carries the ID of its lock.
type Backend struct {
	backend.Opaque
	Settings *backend.Settings
	// Configured is the file in which init records the backend's settings. It is read if Settings is incomplete.
	Configured string
	// Poll is the pause between two checks of a held lock.
	Poll time.Duration
}

var errNoLook = fmt.Errorf("the state server is not statesrv, so its lock cannot be read: %w", errors.ErrUnsupported)

func (b *Backend) Holder(ctx context.Context) (*lock.Info, error) {
	if b.Settings.Incomplete {
		return nil, errors.ErrUnsupported
	}
	return look(ctx, b.Settings)
}

func look(ctx context.Context, s *backend.Settings) (*lock.Info, error) {
	if s.Values["lock_address"] == "" {
		return nil, errors.ErrUnsupported
	}
	switch a, err := send(ctx, s, http.MethodGet, stateURL(s)+"/lock", ""); {
	case err != nil:
		return nil, err
	case a.code == http.StatusNotFound && a.fromStatesrv:
		return nil, nil
	case a.code == http.StatusOK && a.holder != nil:
		return a.holder, nil
	}
	return nil, errNoLook
}

func stateURL(s *backend.Settings) string { return strings.TrimSuffix(s.Values["address"], "/") }

func (b *Backend) Peek(ctx context.Context) (tfstate.Header, error) {
	if b.Settings.Incomplete {
		return b.Opaque.Peek(ctx)
	}
	a, err := send(ctx, b.Settings, http.MethodGet, b.Settings.Values["address"], "")
	if err == nil && a.code >= http.StatusMultipleChoices && a.code != http.StatusNotFound {
		err = a.failure("read the state")
	}
	return tfstate.ReadHeader(bytes.NewReader(a.body)), err
}

// WaitFree polls until the lock is free. An error ends the wait, since the runtime will report it
// better.
func (b *Backend) WaitFree(ctx context.Context) (wait lock.Wait, err error) {
	start := time.Now()
	defer func() { wait.Waited = time.Since(start) }()
	tick := time.NewTicker(b.Poll)
	defer tick.Stop()
	for {
		holder, err := b.Holder(ctx)
		if holder != nil {
			wait.Holder = *holder
		}
		if err != nil || holder == nil {
			return wait, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return wait, context.Cause(ctx)
		}
	}
}

func (b *Backend) Release(ctx context.Context, id string, _ backend.UnlockFunc) (lock.Unlock, error) {
	s := b.Settings
	// Init has recorded the missing settings by now. Init takes no lock with this backend, so Release is never called
	// before init.
	if s.Incomplete {
		s = backend.Configured(b.Configured)
		maps.Copy(s.Values, b.Settings.Values)
	}
	method, address := "UNLOCK", stateURL(s)+"?ID="+url.QueryEscape(id)
	holder, err := look(ctx, s)
	if errors.Is(err, errors.ErrUnsupported) {
		method, address = cmp.Or(s.Values["unlock_method"], method), s.Values["unlock_address"]
		holder, err = contest(ctx, s, id)
	}
	switch unlock := backend.Compare(holder, id); {
	case errors.Is(err, errors.ErrUnsupported):
		return lock.Unlock{Outcome: lock.Unsupported}, nil
	case err != nil:
		return lock.Unlock{}, err
	case unlock.Outcome != lock.Released:
		return unlock, nil
	}
	a, err := send(ctx, s, method, address, id)
	if err != nil {
		return lock.Unlock{}, err
	}
	if a.code == http.StatusOK {
		return lock.Unlock{Outcome: lock.Released}, nil
	}
	if holder, err = look(ctx, s); err != nil && a.refused() && a.holder != nil {
		holder, err = a.holder, nil
	}
	if unlock := backend.Compare(holder, id); err == nil && unlock.Outcome != lock.Released {
		return unlock, nil // it was released or has changed hands in the meantime
	}
	return lock.Unlock{}, a.failure("unlock " + id)
}

// contest finds out who holds the lock on a server that cannot show it. It asks for the lock, and a refusal names the
// holder. It asks with the stale ID, so if it gets the lock, this run or the next releases that as the stale one. The
// outcome of a release is therefore "released" even if the lock was free.
func contest(ctx context.Context, s *backend.Settings, id string) (*lock.Info, error) {
	if s.Values["lock_address"] == "" || s.Values["unlock_address"] == "" {
		return nil, errors.ErrUnsupported
	}
	switch a, err := send(ctx, s, cmp.Or(s.Values["lock_method"], "LOCK"), s.Values["lock_address"], id); {
	case err != nil:
		return nil, err
	case a.code == http.StatusOK:
		return &lock.Info{ID: id}, nil
	case !a.refused():
		return nil, a.failure("ask who holds the lock")
	case a.holder == nil:
		return nil, errors.ErrUnsupported
	default:
		return a.holder, nil
	}
}
