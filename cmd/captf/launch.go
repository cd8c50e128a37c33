package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/launch/cli"
	"github.com/captf/captf-runner/runner/naming"
)

// newLaunchCommand handles signals itself, because they may also stop the Job.
func (a *app) newLaunchCommand() *cobra.Command {
	interrupts := make(chan os.Signal, 4)
	c := cli.New(cli.Env{
		Name: func() string { return a.programs().captf }, In: a.streams.In, Out: a.streams.Out, Err: a.streams.ErrOut,
		Terminal:   cmdline.Keyboard(a.streams.In), // with 2>&1 | tee a destroy must still ask
		Interrupts: interrupts,
		Connect: func() (kubernetes.Interface, string, error) {
			cl, err := a.connect()
			if err != nil {
				return nil, "", err
			}
			return cl.client, cl.namespace, nil
		},
	})
	c.PersistentPreRun = func(c *cobra.Command, _ []string) {
		signal.Notify(interrupts, os.Interrupt, syscall.SIGTERM)
		c.SetContext(context.WithoutCancel(c.Context()))
	}
	return c
}

// launchFlags is a relaunch.FlagsOf. The command that it asks has no parent, and so none of the program's flags.
func launchFlags(op naming.Op) *pflag.FlagSet {
	for _, c := range cli.New(cli.Env{}).Commands() {
		if c.Name() == string(op) {
			return c.Flags()
		}
	}
	return &pflag.FlagSet{}
}
