package main

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/naming"
)

// newLaunchCommand returns the command launch. A signal does not cancel its context, as it does for the other commands.
// launch gets the signals on a channel instead, because it may ask whether to stop the Job.
func (a *app) newLaunchCommand() *cobra.Command {
	interrupts := cmp.Or(a.interrupts, make(chan os.Signal, 4))
	c := launchcmd.New(launchcmd.Env{
		Name: func() string { return a.programs().captf }, In: a.streams.In, Out: a.streams.Out, Err: a.streams.ErrOut,
		// Test only standard input, so that a destroy still asks when its output is piped, as with 2>&1 | tee.
		Terminal:   cmdline.Keyboard(a.streams.In),
		Interrupts: interrupts,
		Among:      a.among,
		Poll:       a.poll,
		Listed:     func() *stackfile.Stack { return a.listed },
		Output:     a.outputFor,
		Connect: func() (kubernetes.Interface, string, error) {
			cl, err := a.connect()
			if err != nil {
				return nil, "", err
			}
			return cl.client, cl.namespace, nil
		},
	})
	c.PersistentPreRun = func(c *cobra.Command, _ []string) {
		if a.interrupts == nil {
			signal.Notify(interrupts, os.Interrupt, syscall.SIGTERM)
			c.SetContext(context.WithoutCancel(c.Context()))
		}
	}
	for _, operation := range c.Commands() {
		if _, op := stackfile.Declared(operation.Annotations); slices.Contains(takingSeveral, op) {
			allowSeveral(operation, op, func(c *cobra.Command) error { return a.launchSeveral(c, interrupts) })
		}
	}
	return c
}

// launchFlags returns the flags of an operation of captf launch. It is a relaunch.FlagsOf. It builds a launch command
// without a parent, so the set has none of the program's global flags, such as --server.
func launchFlags(op naming.Op) *pflag.FlagSet {
	for _, c := range launchcmd.New(launchcmd.Env{}).Commands() {
		if c.Name() == string(op) {
			return c.Flags()
		}
	}
	return &pflag.FlagSet{}
}
