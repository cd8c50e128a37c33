package runtime

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/hashicorp/terraform-exec/tfexec"

	"github.com/captf/captf-runner/runner/result"
)

// waitDelay limits how long a command of terraform-exec may take after its SIGINT. Those commands, force-unlock and
// state pull, have no state to save, so a longer wait gains nothing.
const waitDelay = 10 * time.Second

func newTerraformExec(dir, path string, env Environ, stop *Stop) (*tfexec.Terraform, error) {
	tf, err := tfexec.NewTerraform(dir, path)
	if err != nil {
		return nil, fmt.Errorf("terraform-exec: %w", err)
	}
	if err := tf.SetEnv(env.forTerraformExec()); err != nil {
		return nil, fmt.Errorf("terraform-exec: %w", err)
	}
	return tf, tf.SetWaitDelay(stop.waitDelay())
}

// waitDelay returns how long a command of terraform-exec may take after its SIGINT. It is never 0,
// which would mean to wait forever.
func (s *Stop) waitDelay() time.Duration {
	return max(min(waitDelay, newLadder(s.Budget()).kill), time.Millisecond)
}

// interruptible runs a command of terraform-exec with a context that ends with the stop. After the
// wait delay terraform-exec kills only the process that it started, and then waits for everyone
// else who holds its output, so the whole group has to be killed.
func (r *Runtime) interruptible(ctx context.Context, command func(context.Context) error) error {
	ctx, cancel := r.Stop.Context(ctx)
	defer cancel()
	ended := make(chan struct{})
	defer close(ended)
	forget := context.AfterFunc(ctx, func() {
		select {
		case <-ended:
		case <-time.After(r.Stop.waitDelay()):
			killChildren()
		}
	})
	defer forget()
	err := command(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx) // the error of terraform-exec may wrap nil, and panic when it is printed
	}
	return err
}

// ForceUnlock releases a lock by its ID. If the command fails, it returns its exit and what it
// printed. The error says that the command could not be run or was interrupted.
func (r *Runtime) ForceUnlock(ctx context.Context, id string) (exit Exit, text string, err error) {
	if r.tf == nil {
		exit, output, err := r.Run(ctx, Args{}.ForceUnlock(id), Discard)
		return exit, output.Text(), err
	}
	return r.viaTerraformExec(ctx, func(ctx context.Context) error { return r.tf.ForceUnlock(ctx, id) })
}

// viaTerraformExec runs a command of terraform-exec, and returns what [Runtime.ForceUnlock] does.
func (r *Runtime) viaTerraformExec(ctx context.Context, command func(context.Context) error) (exit Exit, text string, err error) {
	start := time.Now()
	defer func() { exit.Duration = time.Since(start) }()
	if err = r.interruptible(ctx, command); err == nil {
		return Exit{}, "", nil
	}
	var failed *exec.ExitError
	if !errors.As(err, &failed) {
		return Exit{Code: -1}, "", err
	}
	_, text, _ = strings.Cut(err.Error(), "\n")
	return exitOf(failed.ProcessState, Exit{}), result.Plain(text), nil
}

// Discard is a [Sink] that ignores everything.
var Discard Sink = discard{}

type discard struct{}

func (discard) Event(Event, *Output) {}
func (discard) Text(string)          {}
