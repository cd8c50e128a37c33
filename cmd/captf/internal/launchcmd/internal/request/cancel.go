package request

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/cancel"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// Cancel has the flags of the command cancel.
type Cancel struct {
	flags *pflag.FlagSet
	note  string
}

// AddFlags binds the flags.
func (c *Cancel) AddFlags(f *pflag.FlagSet) {
	c.flags = f
	f.StringVar(&c.note, "note", "", "cancel only the Jobs that were launched with exactly this `text` as their --note")
}

// Request returns the request to cancel the Job or the stack of this name.
func (c *Cancel) Request(ctx context.Context, e Env, name string) (cancel.Request, error) {
	if c.flags.Changed("note") && c.note == "" {
		return cancel.Request{}, cmdline.Usagef("--note is empty: give the note of the launch, or leave the flag out to cancel every Job")
	}
	if err := cmdline.CheckNotEmpty(c.flags); err != nil {
		return cancel.Request{}, err
	}
	stack, job, err := e.jobOrStack(ctx, name)
	if err == nil && job == nil && c.note == "" { // a pipeline may cancel by its note before the stack's first Job
		err = e.checkExists(ctx, stack, name)
	}
	return cancel.Request{Stack: stack, Job: job, Note: e.cutNote(c.note)}, err
}

// checkExists returns an error if the stack has neither a Job nor a state. The user has then probably mistyped its name
// or namespace, and must learn that the apply which they meant to cancel is still running.
func (e Env) checkExists(ctx context.Context, stack successor.Stack, name string) error {
	jobs, err := stack.Jobs(ctx)
	if err != nil || len(jobs) > 0 {
		return err
	}
	namespace := stack.ID.Namespace
	_, err = stack.Client.CoreV1().Secrets(namespace).Get(ctx, naming.StateSecret(naming.Suffix(stack.ID), 0), metav1.GetOptions{})
	if absent.Is(err) {
		return fmt.Errorf("nothing was cancelled, because namespace %s has no job or stack %s: %s status -A lists the stacks", namespace, name, e.Name())
	}
	return err
}
