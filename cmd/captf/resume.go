package main

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/cmd/captf/internal/doctor"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/table"
)

// answerResume handles "captf resume STACK", a command that users guess, by printing the doctor's advice for the
// stopped run. The command does not exist on purpose: it would apply the stored root module, which may have a merge
// that has been reverted since.
func (a *app) answerResume(ctx context.Context, stack string) error {
	const unknown = "there is no command resume, and nothing was started"
	cl, o, err := a.object(ctx, &objectFlags{}, []string{stack})
	if err != nil {
		return cmdline.Usagef(unknown+": %w", err)
	}
	f, found := a.observe(ctx, cl, o).Incident()
	if !found {
		return cmdline.Usagef(unknown+": %s doctor %s -n %s says how the stack stands", cl.captf, cl.name(o), o.Namespace)
	}
	fmt.Fprintf(a.streams.ErrOut, "%s: %s\n%s", a.name, unknown, doctor.Screen([]doctor.Finding{f}, table.Width(a.streams.ErrOut)))
	return cmdline.Exit{Code: cmdline.ExitUsage}
}
