package runtime

import (
	"context"
	"fmt"
	"strings"
)

// PullState returns the state in the backend as JSON, or an empty slice if there is none. It takes
// no lock. Since it changes nothing, it is killed as soon as ctx ends. The state contains every
// secret.
func (r *Runtime) PullState(ctx context.Context) (state []byte, exit Exit, err error) {
	text, exit, output, err := r.pull(ctx)
	switch {
	case err != nil:
		return nil, exit, err
	case exit.Code != 0:
		return nil, exit, fmt.Errorf("state pull: exit %d: %s", exit.Code, lastLines(output.Text(), 5))
	}
	return []byte(text), exit, nil
}

func (r *Runtime) pull(ctx context.Context) (state string, exit Exit, output *Output, err error) {
	if r.tf == nil || r.QueryEnv != nil {
		var document strings.Builder
		exit, output, err = r.killable(ctx, Args{}.StatePull(), &document)
		return document.String(), exit, output, err
	}
	exit, text, err := r.WithStop(NewStop(0)).viaTerraformExec(ctx, func(ctx context.Context) (err error) {
		state, err = r.tf.StatePull(ctx)
		return err
	})
	return state, exit, TextOutput(text), err
}
