package launchcmd

import (
	"context"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/runner/naming"
)

// nameTimeout limits the lookup of a stack's short name. It is brief, because a message can use the full name instead.
const nameTimeout = 3 * time.Second

// stackNamer returns the function that gives a stack's name for messages (display.Screen.Stack). arg is the command's
// argument. If the user has named the stack there, messages repeat arg. If arg names a Job or a Secret, the stack's
// name is looked up when a message first needs it.
func (e Env) stackNamer(ctx context.Context, arg string) func(naming.Object) string {
	return func(o naming.Object) string {
		target, err := inventory.ParseTarget(arg)
		if err == nil && target.Name == o.Name {
			return arg
		}
		client, _, err := e.Connect()
		if err != nil {
			return inventory.Name(o)
		}
		ctx, cancel := context.WithTimeout(ctx, nameTimeout)
		defer cancel()
		arg = inventory.Namespace{Client: client, Name: o.Namespace}.PlainName(ctx, o)
		return arg
	}
}
