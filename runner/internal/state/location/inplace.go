package location

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// ChooseInitialised takes the place of [Location.ReadFlags] and [Location.Choose] for a root module that its user has
// initialised. It chooses the state that the user's own runtime would use in dir. The function ask returns the
// workspace that a shim gives that runtime, or "".
func (l *Location) ChooseInitialised(ctx context.Context, dir *workdir.Dir, ask func(context.Context) string) error {
	l.dir, l.from.Dir = dir, dir
	l.selected = l.from.Selected() // before ask, so that CheckStillSelected notices a change during that call
	l.from.Workspace = cmp.Or(ask(ctx), l.selected)
	choice, err := l.from.Initialised()
	if err == nil {
		l.Settings, l.beside = choice.State, choice.Beside
	}
	return err
}

// CheckStillSelected returns an error if another command has selected another workspace since
// [Location.ChooseInitialised]. The runtime on its own reads the selection only once, but the runner starts it several
// times, and must not apply this command's variables to that other state.
func (l *Location) CheckStillSelected() error {
	if now := l.from.Selected(); now != l.selected {
		return fmt.Errorf("another command has selected the workspace %q since this one began: commands that run at once need TF_WORKSPACE", now)
	}
	return nil
}

// EnterInitialised takes the place of [Location.Init]. It takes the Lease by which the next pod knows whose lock it may
// release, unless the state's own lock is a Lease.
func (l *Location) EnterInitialised(ctx context.Context) error {
	if !l.IsOwnBackend() {
		return nil
	}
	return l.proxy.Enter(ctx)
}

// MayHaveDeadLock reports whether [Location.ForceUnlock] may have a lock to release.
func (l *Location) MayHaveDeadLock(op *operation.Operation) bool {
	return op.Locks.HasStale() || l.IsOwnBackend() && l.proxy.HasDead()
}

// Describe says where the state of [Location.ChooseInitialised] is, so that a person can tell it from others. The text is
// stored, so it is masked, and has no setting that may hold a login.
func (l *Location) Describe() string {
	mask, values := l.steps.Console.Secrets.String, l.Settings.Values
	var text strings.Builder
	text.WriteString(l.Settings.Kind + " backend, workspace " + l.from.Workspace)
	switch l.Settings.Kind {
	case "kubernetes": // the suffix names it, and the values include every KUBE_ variable, such as KUBE_KEY
	case "http":
		if address, err := url.Parse(mask(values["address"])); err == nil { // a part of a secret would not be recognised
			text.WriteString(", " + address.Host + "/…/" + path.Base(address.Path))
		}
	default:
		for name := range strings.FieldsSeq("bucket storage_account_name container_name prefix key path schema_name") {
			if values[name] != "" {
				text.WriteString(", " + name + " " + values[name])
			}
		}
	}
	return mask(text.String())
}
