package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
)

// commandOf returns the command of captf launch that has started a run, or nil if none is recorded.
func commandOf(r history.Run) *relaunch.Command { return relaunch.Decode(r.Command, launchFlags) }

// line returns a command of the stack for a shell, or "" for nil.
func (cl *cluster) line(s *inventory.Stack, c *relaunch.Command) string {
	if c == nil {
		return ""
	}
	return c.Line(cl.captf, shell.Join(cl.name(s.Object), "-n", s.Object.Namespace))
}

// approving returns the command that carries out the plan with this hash, or "" unless r is a launch of that plan.
func (cl *cluster) approving(s *inventory.Stack, r history.Run, hash string) string {
	plan := commandOf(r)
	if plan == nil || plan.Op != naming.Plan || hash == "" {
		return ""
	}
	change := relaunch.Command{Op: naming.Apply}
	if plan.Value("destroy") == "true" {
		change.Op = naming.Destroy
	}
	return cl.line(s, new(plan.CarryingOut(change).Approving(hash)))
}

// addRepeated sets v.Repeated.
func (cl *cluster) addRepeated(ctx context.Context, s *inventory.Stack, v *statusView) error {
	repeats := func(c *relaunch.Command) bool { return c != nil && c.Value("recorded") == "true" }
	if v.Applied == nil || !repeats(commandOf(v.Applied.Run)) || s.History == nil {
		return nil
	}
	past, err := cl.wholeHistory(ctx, *s.History)
	for _, r := range slices.Backward(past.Runs) {
		isRecorded := r.Op == naming.Apply && !r.Targeted && (r.Succeeded() || r.Unfinished)
		if isRecorded && r.UID != v.Applied.UID && !r.Started.After(v.Applied.Started) {
			v.Repeated = append(v.Repeated, &runView{r.ID(), r, cl.line(s, commandOf(r))})
			if !repeats(commandOf(r)) {
				break
			}
		}
	}
	return err
}

// commandText returns a paragraph with a command, or "" without one.
func commandText(title, command string) string {
	if command == "" {
		return ""
	}
	return "\n" + table.Printable(title) + ":\n  " + table.Printable(command) + "\n"
}

func approvalText(command string) string {
	return commandText("to approve the plan, run this from the top of the repository, with the files that it has planned", command)
}

// printCommands prints how a stack was applied, and how to approve the plan that waits.
func (a *app) printCommands(v statusView) error {
	text, verb := "", "last applied"
	for _, r := range append([]*runView{v.Applied}, v.Repeated...) {
		if r != nil {
			text += commandText(fmt.Sprintf("%s %s ago by %s, commit %s", verb, r.age(a.now()), table.OrDash(r.Who), table.OrDash(r.commit())), r.Command)
			verb = "which repeats the apply"
		}
	}
	_, err := io.WriteString(a.streams.Out, text+approvalText(v.Approve))
	return err
}
