package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/statecmd"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state/backup"
)

// takeCommand makes c take a command of the runtime after its object.
func (o *options) takeCommand(c *cobra.Command) {
	c.Use += " [flags] -- COMMAND..."
	c.Long = `Run a command of the runtime with the object's root and lock, after a backup of the state: import, state rm,
state mv, state replace-provider, taint, untaint, state list, providers or version. Any other is refused.

The image, the root and the variables are those of the last apply, unless you name others. An import needs a root
that declares the resource. If the root only calls a module, every address begins with ` + calledModule + `.`
	c.Args = func(c *cobra.Command, args []string) error {
		if c.ArgsLenAtDash() != 1 {
			return failed(cmdline.Usagef("want one object, then -- and the command, such as prod -- state list"))
		}
		o.command = args[1:]
		return nil
	}
}

const calledModule = "module." + naming.ModuleCall

// checkDestination refuses to put an object beside the module of a root that only calls it. The runtime
// would move it there, and the next apply would destroy it.
func checkDestination(d launch.Desired, in inputs) error {
	c, err := statecmd.Of(d.Op, d.Scope)
	if to := c.Destination(); err == nil && to != "" && in.calls() && to != calledModule && !strings.HasPrefix(to, calledModule+".") {
		return cmdline.Usagef("the root only calls the module, so it cannot declare %s: write %s.%[1]s, or name another root with -f or --root", to, calledModule)
	}
	return err
}

// printBackup says how to undo an edit. The launcher has backed up the state that it saw before the Job.
func (f *follower) printBackup(ctx context.Context, run launch.Run) {
	o, ours := f.object.(*object)
	if c, _ := statecmd.Of(run.Op, run.Scope); !c.Edits || !ours || o.before == nil || run.Outcome.Verdict != launch.Succeeded {
		return
	}
	sets, _ := backup.Store{Secrets: f.launcher.Clients.Secrets}.List(ctx, o.id) // captf state backups says the same later
	sets = slices.DeleteFunc(sets, func(s backup.Set) bool { return s.Serial != o.before.Serial || s.Lineage != o.before.Lineage })
	switch {
	case writtenBeforeEdit(run.Outcome.Result):
		f.say("warning: the state may have been written between its backup and the edit: compare with %s state diff before you restore a copy", f.Name())
	case len(sets) == 1:
		f.say("to undo it: %s launch restore %s --backup %s", f.Name(), target(o), sets[0].Name)
	default:
		f.say("the state had serial %d before the edit: %s state backups %s lists its copies", o.before.Serial, f.Name(), target(o))
	}
}

// writtenBeforeEdit reports whether the run has saved an earlier run's state first, or has waited for
// another writer.
func writtenBeforeEdit(r *result.Result) bool {
	return r == nil || r.Recovery != nil && (r.Recovery.Pushed || r.Recovery.Mended) || r.Lock != nil && r.Lock.Who != "" && r.Lock.ForceUnlock == nil
}
