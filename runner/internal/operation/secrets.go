package operation

import (
	"context"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

var generatesPassword = lazyregexp.New(`"random_password"`)

// hideStoredSecrets masks the state's secrets in the error of a failed command, which may quote one that no plan has
// shown. Only a provider makes such a secret. Reading the state may add a step to the result, so a run that masks as
// CAPTF does skips this. A run in place writes no result, and skips this too unless it generates a password.
func (o *Operation) hideStoredSecrets(ctx context.Context, out step.Outcome) {
	quotes := (out.Changes || out.Name == step.Plan) && (out.Class == runtime.FailureProvider || out.Class == runtime.FailureConfig)
	if !quotes || o.Root.MasksAsCAPTF || o.Steps.Stop.Cause() != nil || len(o.Dir.Providers()) == 0 {
		return
	}
	if o.Dir.IsInPlace() && !o.Root.Mentions(generatesPassword()) {
		return
	}
	objects, _ := o.Objects(ctx) // the command's own failure matters more
	var secrets []string
	for _, object := range objects {
		secrets = append(secrets, object.Secrets()...)
	}
	o.Steps.Hide(out, secrets)
}

// Objects returns what the state has now. It starts the runtime only if the runner cannot read the state itself.
func (o *Operation) Objects(ctx context.Context) ([]tfstate.Object, error) {
	if secrets, inSecrets := o.Backend.(backend.Reader); inSecrets {
		ctx, cancel := timeout.AfterStep(ctx, o.Steps.Stop)
		defer cancel()
		stored, _ := secrets.Read(ctx) // after an error, the pull below reports a better one
		if objects, err := tfstate.Objects(stored); err == nil {
			return objects, nil
		}
	}
	defer o.Dir.TrustProviders()()
	state, err := o.Recovery.Pull(ctx)
	if err != nil {
		return nil, err
	}
	return tfstate.Objects(state.Bytes)
}
