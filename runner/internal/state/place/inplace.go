package place

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// ChooseInitialised takes the place of [Place.ReadFlags] and [Place.Choose] for a root module that its user has
// initialised. It chooses the state that the user's own runtime would use in dir.
func (p *Place) ChooseInitialised(dir *workdir.Dir) error {
	p.dir, p.from.Dir = dir, dir
	choice, err := p.from.Initialised()
	if err == nil {
		p.Settings, p.beside = choice.State, choice.Place
		p.from.Workspace = p.from.Selected()
	}
	return err
}

// CheckStillSelected returns an error if another command has selected another workspace since
// [Place.ChooseInitialised]. The bare runtime reads the selection only once, and the runner's later commands must not
// apply its variables to that other state.
func (p *Place) CheckStillSelected() error {
	if now := p.from.Selected(); now != p.from.Workspace {
		return fmt.Errorf("another command has selected the workspace %q since this one began: commands that run at once need TF_WORKSPACE", now)
	}
	return nil
}

// EnterInitialised takes the place of [Place.Init]. It takes the Lease by which the next pod knows whose lock it may
// release, unless the state's own lock is a Lease.
func (p *Place) EnterInitialised(ctx context.Context) error {
	if !p.IsOwnBackend() {
		return nil
	}
	return p.proxy.Enter(ctx)
}

// MayHaveDeadLock reports whether [Place.ForceUnlock] may have a lock to release.
func (p *Place) MayHaveDeadLock(op *operation.Operation) bool {
	return op.Locks.HasStale() || p.IsOwnBackend() && p.proxy.HasDead()
}
