package launch

import (
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// elsewhere reports whether the state is known to be in its root's own backend.
func (s StateView) elsewhere() bool { return errors.Is(s.Err, state.Elsewhere) }

// unseen reports whether the state may have resources although the Secrets show none. Only a Job
// can tell, since only it sees the root.
func (o Observed) unseen() bool {
	return o.State.elsewhere() || o.Template.OwnBackend && (o.State.Err == nil || errors.Is(o.State.Err, state.NotFound))
}

// needingSecrets applies if what is desired only works with a state in Secrets.
func needingSecrets(o Observed) *Decision {
	const owned = "an object with a UID needs its state in Secrets, which hold its outputs, inputs hash and history"
	switch {
	case o.State.elsewhere() && !o.Ownerless:
		return refuse(string(state.Elsewhere), "%v, but %s", o.State.Err, owned)
	case o.Template.OwnBackend && !o.Ownerless:
		return refuse(ReasonInvalidTemplate, "job template: OwnBackend is set, but %s", owned)
	case o.State.elsewhere() && o.Desired.Op == naming.Restore:
		return refuse(string(state.Elsewhere), "%v, so no Job can restore it: use that backend's own versions, or the runtime's state push", o.State.Err)
	}
	return nil
}

// ownBackend sets --own-backend by its variable. An older runner ignores that, and refuses both a root
// with another backend and a state.Pointer.
func (o Order) ownBackend() []corev1.EnvVar {
	if !o.Template.OwnBackend {
		return nil
	}
	return []corev1.EnvVar{{Name: runflag.OwnBackend.Env(), Value: "true"}}
}
