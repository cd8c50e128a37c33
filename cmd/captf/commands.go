package main

import (
	"cmp"
	"io"
	"slices"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
)

// commandOf returns the command of captf launch that has started a run, or nil if none is recorded.
func commandOf(r history.Run) *relaunch.Command { return relaunch.Decode(r.Command, launchFlags) }

// line returns a command of the stack for a shell. It leaves to the stack file what that has given the command before.
func (cl *cluster) line(s *inventory.Stack, c relaunch.Command) string {
	if cl.file != nil && c.StackFile == "" {
		c.StackFile = cmdline.NoStackFile // the file would add to the command, or refuse it
	}
	if cl.file != nil && c.StackFile != cmdline.NoStackFile {
		if listed := cl.file.Stack(s.Object.Name); listed != nil && listed.Value("namespace") == s.Object.Namespace {
			return c.Line(cl.short, listed.Name)
		}
	}
	return c.Line(cl.captf, cl.target(s))
}

// target returns the arguments that name a stack on a command line.
func (cl *cluster) target(s *inventory.Stack) string {
	return shell.Join(cl.name(s.Object), "-n", s.Object.Namespace)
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
	return cl.line(s, plan.CarryingOut(change).Approving(hash))
}

// addCommands sets the command that applies the stack's inputs again, in v.Hotfix or else in v.Applied. past has the
// runs in which to look for the apply that --recorded has repeated, oldest first.
func (cl *cluster) addCommands(s *inventory.Stack, v *statusView, past []history.Run) {
	last := cmp.Or(v.Hotfix, v.Applied)
	if last == nil {
		return
	}
	command, source := inputsOf(last.Run, past)
	if source != nil {
		v.Repeated = []*runView{viewRun(source)}
	}
	// After a failure, --recorded would take the inputs of the failed apply.
	if command != nil && !(command.IsRecorded() && v.Unfinished != nil) {
		last.Command = cl.line(s, command.Anew())
	}
}

// inputsOf returns a command that gives the inputs of an apply, or nil if none is recorded. If the apply had
// --recorded, that is the command of the earlier apply which has named them, and source is that apply.
func inputsOf(apply history.Run, past []history.Run) (command *relaunch.Command, source *history.Run) {
	own := commandOf(apply)
	if own == nil || !own.IsRecorded() {
		return own, nil
	}
	before := past[:max(slices.IndexFunc(past, func(r history.Run) bool { return r.UID == apply.UID }), 0)]
	for i, r := range slices.Backward(before) {
		if r.Op != naming.Apply || r.Targeted || !r.Succeeded() && !r.Unfinished {
			continue
		}
		command, source = inputsOf(r, before[:i+1])
		if command == nil || command.IsRecorded() {
			break
		}
		return new(command.RepeatedBy(*own)), cmp.Or(source, &before[i])
	}
	return own, nil
}

// commandText returns a paragraph with a command, or "" without one.
func commandText(title, command string) string {
	if command == "" {
		return ""
	}
	return "\n" + table.Printable(title) + ":\n  " + table.Printable(command) + "\n"
}

// approvalText says how to approve a plan. isTooLong is true if the plan's command was too long to keep.
func approvalText(command string, isTooLong bool) string {
	if isTooLong {
		return "\nthe command of the plan is too long to keep: to approve the plan, give its flags again, and its hash with --approve\n"
	}
	return commandText("to approve the plan, run this from the top of the repository, with the files that it has planned", command)
}

// printCommands prints how a stack was applied, and how to approve the plan that waits.
func (a *app) printCommands(v statusView) error {
	plan := commandText("to make the plan that it waits for, run this from the top of the repository", v.Next)
	_, err := io.WriteString(a.streams.Out, appliedText(v, a.now())+approvalText(v.Approve, v.planIsTooLong)+plan)
	return err
}

func appliedText(v statusView, now time.Time) string {
	last := cmp.Or(v.Hotfix, v.Applied)
	if last == nil {
		return ""
	}
	when := func(r *runView) string { return r.age(now) + " ago by " + table.OrDash(r.Who) }
	title, source := "last applied "+when(last), last
	if len(v.Repeated) > 0 {
		source = v.Repeated[0]
		title += ", with the inputs of the apply " + when(source)
	}
	title += ", commit " + table.OrDash(source.commit())
	text := commandText(title, last.Command)
	if last.HasLongCommand() {
		text = "\n" + table.Printable(title) + "; its command is too long to keep\n"
	}
	if text != "" && v.Hotfix != nil && v.Applied != nil {
		text += "that apply had --target, so the inputs of the last complete one could undo it: use its own for the next apply\n"
	}
	return text
}
