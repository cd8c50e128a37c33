package request

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrTwin refuses a destroy of a stack whose resources are also in the state of another stack, as after a rename.
var ErrTwin = errors.New("no job was created")

// checkRenamed protects against the use of a renamed stack's old name. While the old state still exists, a destroy
// would delete the resources of the new stack. Once the old state is removed, an apply would create them all again.
// Package preflight decides whether the launch is refused or gets a warning.
func (e Env) checkRenamed(ctx context.Context, in inventory.Namespace, id naming.Object, o *Options, hasOwnBackend bool) error {
	run := preflight.Run{
		By: preflight.Launch, Stack: id, Op: o.op, Scope: naming.Scope{Destroy: o.planDestroy},
		Approved: o.approve != "", OwnBackend: hasOwnBackend, Captf: in.Captf,
	}
	facts, err := in.Facts(ctx, run)
	if err != nil {
		return err
	}
	refusal, warnings := preflight.Check(run, facts)
	if refusal != nil {
		return fmt.Errorf("%w, because %s", ErrTwin, refusal.Text)
	}
	for _, w := range warnings {
		e.Say("warning: %s", w.Text)
	}
	return nil
}
