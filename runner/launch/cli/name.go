package cli

import (
	"context"
	"time"

	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/runner/naming"
)

// nameTimeout limits a lookup that only makes a message shorter.
const nameTimeout = 3 * time.Second

// stackNamer returns display.Screen.Stack for a command with this argument. If that names a Job or a
// Secret, the stack's name is looked up once a message needs it.
func (e Env) stackNamer(ctx context.Context, arg string) func(naming.Object) string {
	return func(o naming.Object) string {
		target, err := inventory.ParseTarget(arg)
		if err == nil && target.Name == o.Name {
			return arg
		}
		client, _, err := e.Connect()
		if err != nil || e.Kind != nil {
			return inventory.Name(o)
		}
		ctx, cancel := context.WithTimeout(ctx, nameTimeout)
		defer cancel()
		arg = inventory.Namespace{Client: client, Name: o.Namespace}.PlainName(ctx, o)
		return arg
	}
}
