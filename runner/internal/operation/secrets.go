package operation

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/redact"
	"github.com/captf/captf-runner/runner/internal/step"
)

var generatesPassword = lazyregexp.New(`"random_password"`)

// hidePasswords masks the state's generated passwords in the error of a failed command, which may quote one that no plan
// has shown. It adds a step, so CAPTF's dialect goes without it.
func (o *Operation) hidePasswords(ctx context.Context, out step.Outcome) {
	quotes := (out.Changes || out.Name == step.Plan) && (out.Class == runtime.FailureProvider || out.Class == runtime.FailureConfig)
	if !quotes || o.Root.MasksAsCAPTF || o.Steps.Stop.Cause() != nil || !o.Root.Mentions(generatesPassword()) {
		return
	}
	state, _ := o.Recovery.Pull(ctx) // the command's own failure matters more
	objects, _ := tfstate.Objects(state.Bytes)
	var passwords []string
	for _, object := range objects {
		if strings.Contains(object.Address, "random_password.") {
			passwords = append(passwords, redact.FromVariables(object.Attributes, func(name string) bool { return name == "result" })...)
		}
	}
	o.Steps.Hide(out, passwords)
}
