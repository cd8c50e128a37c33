package runtime

import (
	"cmp"
	"context"
	"io"
	"slices"
)

// Read runs a command that changes nothing and takes no lock. The NAME=value pairs in env are added to its environment,
// and override it. The function in the last argument gets the standard output while the command runs. Read kills the
// command when ctx ends or a stop is requested. The error is that of the function, or says that the command could not
// be started.
func (r *Runtime) Read(ctx context.Context, args, env []string, read func(io.Reader) error) (Exit, *Output, error) {
	ctx, cancel := r.Stop.Context(ctx)
	defer cancel()
	other := *r
	other.Env.Vars = slices.Concat(r.Env.Vars, env) // the last value of a name counts
	from, to := io.Pipe()
	done := make(chan error, 1)
	go func() {
		done <- read(from)
		_, _ = io.Copy(io.Discard, from)
	}()
	exit, output, err := other.killable(ctx, args, to)
	_ = to.Close() // never fails
	return exit, output, cmp.Or(err, <-done)
}
