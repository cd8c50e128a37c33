package request

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrTwin refuses a destroy that would take the objects of another stack.
var ErrTwin = errors.New("no job was created")

// checkRenamed guards the old name of a renamed stack: against a destroy before its state is forgotten, and against
// an apply afterwards.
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
