// Command captf runs Terraform or OpenTofu in Kubernetes Jobs, and shows and repairs what is stored for a stack in its
// cluster: the state, its lock, the leases of its Jobs, and copies to restore from. As kubectl-captf it is a kubectl
// plugin.
//
// In this package, an object is the identity of a stack (a naming.Object). The suffix is derived from it, and is part
// of the names of the stack's Secrets. A copy is a backup, or a rescue set: a state that a run could not save in its
// backend. A plain Job is one that a user has created from a manifest, without captf launch or a controller.
//
// Exit codes: 0 for success; 1 if something failed, was refused, is missing or is not as it should be; 2 for an invalid
// command line. See docs/reference/commands.md for each command.
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args))
}

func run(ctx context.Context, args []string) int {
	a := &app{
		name:    displayName(args[0]),
		streams: streams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr},
		flags:   newConfigFlags(),
		getenv:  os.Getenv,
		now:     time.Now,
	}
	return a.run(ctx, args[1:])
}

// displayName returns what the user types: kubectl runs its plugin kubectl-captf as "kubectl
// captf".
func displayName(program string) string {
	if strings.HasPrefix(filepath.Base(program), "kubectl-") {
		return "kubectl captf"
	}
	return "captf"
}
