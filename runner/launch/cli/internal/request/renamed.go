package request

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrTwin refuses a destroy that would take the objects of another stack.
var ErrTwin = errors.New("no job was created")

// checkRenamed guards the old name of a renamed stack: against a destroy before its state is forgotten, and against
// an apply afterwards. A root with a backend of its own is where a forgotten state is meant to go.
func (e Env) checkRenamed(ctx context.Context, in inventory.Namespace, id naming.Object, o *Options, hasOwnBackend bool) (err error) {
	var warning string
	switch {
	case o.op == naming.Destroy || o.planDestroy:
		warning, err = in.TwinWarning(ctx, id)
	case (o.op == naming.Apply || o.op == naming.Plan) && !hasOwnBackend:
		warning, err = in.ForgottenWarning(ctx, id)
	}
	if warning == "" {
		return err
	}
	if o.op == naming.Destroy && o.approve == "" {
		return fmt.Errorf("%w, because %s; a destroy of the shared objects needs --approve", ErrTwin, warning)
	}
	e.Say("warning: %s", warning)
	return nil
}
