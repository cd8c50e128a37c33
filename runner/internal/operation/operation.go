// Package operation orders the steps of each operation.
package operation

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/statecmd"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/providercache"
	"github.com/captf/captf-runner/runner/internal/recorder"
	"github.com/captf/captf-runner/runner/internal/recovery"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/timeout"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
	"github.com/captf/captf-runner/runner/state"
)

// Request is an operation with what it needs. Most fields are the options of the same name.
type Request struct {
	Op          naming.Op
	InitRetries int
	Approval    Approval
	PlanDestroy bool   // a plan is that of a destroy
	Commit      string // of a root from git
	PlanKey     []byte // nil if there is none
	// Stack tells the run's state from every other. It is called after init.
	Stack func() string
	// PrefixP2 is true if a released launcher may read the hash.
	PrefixP2 bool
	// AlwaysHash gives even a plan that waits for a recovery its hash. Released launchers wait for ever
	// without one, and newer ones go by [result.Recovery.Due].
	AlwaysHash       bool
	RestoreResources int
	PrintDiff        bool // a person reads the output, and no log keeps it
	Checkpoints      recorder.Checkpoints
	PlanJSON         []Keep // each gets the JSON of the plan
	Exec             statecmd.Command
	Backup           Backup // before Exec edits the state; nil if the caller has one
}

// Destroys reports whether the run makes the plan of a destroy.
func (r Request) Destroys() bool { return r.PlanDestroy || r.Op == naming.Destroy }

// OnlyReads reports whether the run is a command of exec that leaves the state as it is.
func (r Request) OnlyReads() bool { return r.Op == naming.Exec && !r.Exec.Edits }

// StartsProviders is false for a run that only works on the state.
func (r Request) StartsProviders() bool {
	return r.Op != naming.Restore && (r.Op != naming.Exec || r.Exec.Name == statecmd.Import)
}

var initCommand = step.Command{Name: step.Init, Args: runtime.Args.Init}

// commands returns the commands that follow init and force-unlock.
func (r Request) commands(dir *workdir.Dir) []step.Command {
	change := func(name string, args func(runtime.Args) []string) step.Command {
		return step.Command{Name: name, Args: args, Locks: true, Changes: true}
	}
	refresh := step.Command{Name: step.Refresh, Locks: true, Args: runtime.Args.RefreshOnly, Excused: (*runtime.Output).NothingToRefresh}
	plan := step.Command{Name: step.Plan, Locks: true, Args: func(a runtime.Args) []string { return r.mode(a).Plan(dir.Plan(), true) }}
	readable := step.Command{Name: step.Plan, Locks: true, Readable: true, Args: func(a runtime.Args) []string { return r.mode(a).ReadablePlan(dir.Plan()) }}
	show := step.Command{Name: step.Show, Args: func(a runtime.Args) []string { return a.Show(dir.Plan()) }}
	push := step.Command{Name: step.StatePush, Locks: true, Args: func(a runtime.Args) []string { return a.StatePush(dir.Restore(), true) }}
	exec := step.Command{Name: step.Exec, Locks: r.Exec.Locks, Args: func(a runtime.Args) []string { return r.Exec.Args(a.LockTimeoutFlag()) }}
	if r.Approval.Await > 0 || r.Approval.KeepDiff {
		plan = readable // a person is going to read it
	}
	if r.Approval.needsPlan() {
		// A plan without changes is applied too: that saves what its refresh found, and a new encryption.
		return []step.Command{plan, show, change(string(r.Op), func(a runtime.Args) []string { return a.ApplyPlan(dir.Plan()) })}
	}
	return map[naming.Op][]step.Command{
		naming.Apply:   {change(step.Apply, runtime.Args.Apply)},
		naming.Destroy: {change("destroy", runtime.Args.Destroy)},
		naming.Refresh: {refresh},
		naming.Drift:   {plan, refresh},
		naming.Exec:    {exec},
		naming.Plan:    {readable, show},
		naming.Restore: {push, {Name: step.StateList, Args: runtime.Args.StateList}},
	}[r.Op]
}

// mode returns the arguments for the run's own plan. Those of a recovery never destroy.
func (r Request) mode(a runtime.Args) runtime.Args {
	a.PlanDestroy = r.Destroys()
	return a
}

// Commands returns all commands of a run in dir, as if each had something to do.
func (r Request) Commands(dir *workdir.Dir, staleLock string) []step.Command {
	if r.Op == naming.Fetch {
		return nil
	}
	all := []step.Command{initCommand}
	if staleLock != "" {
		all = append(all, step.Command{Name: step.ForceUnlock, Args: func(a runtime.Args) []string { return a.ForceUnlock(staleLock) }})
	}
	return append(all, r.commands(dir)...)
}

// Operation carries out a request.
type Operation struct {
	Request
	recovery.Parts
	Recovery  *recovery.Recovery
	Reviews   Reviews // nil if there is no place for them
	Providers providercache.Shared

	approved plan.Summary // of the saved plan that is applied
	started  time.Time    // of the first command after the recovery
	noPush   bool         // the backup to restore is encrypted, so the runner has written it
	warned   bool         // of the size of the state
}

// Recover deals with what killed runs have left, once it is this run's turn.
func (o *Operation) Recover(ctx context.Context) error {
	if o.Op == naming.Restore || o.OnlyReads() {
		return nil
	}
	first := step.Recover
	if commands := o.commands(o.Dir); len(commands) > 0 {
		first = commands[0].Name
	}
	if err := o.Locks.Queue(ctx, first); err != nil {
		return err
	}
	return o.Recovery.Recover(ctx, o.Op == naming.Apply || o.Op == naming.Destroy || o.Op == naming.Recover, o.run)
}

// Run runs the commands that follow init and force-unlock.
func (o *Operation) Run(ctx context.Context) (err error) {
	o.started = time.Now()
	commands, done := o.commands(o.Dir), map[string]step.Outcome{}
	switch o.Op {
	case naming.Drift:
		return o.drift(ctx, commands[0], commands[1])
	case naming.Recover:
		return nil
	case naming.Exec:
		return o.exec(ctx, commands[0])
	}
	for _, c := range commands {
		switch c.Planned = o.approved.Resources; {
		case c.Name == step.Show:
			o.approved, err = o.review(ctx, done[step.Plan])
		case c.Name == step.Apply:
			err = o.apply(ctx, c)
		case c.Name != step.StatePush || !o.noPush:
			done[c.Name], err = o.run(ctx, c)
		}
		if err != nil {
			return o.Approval.orStale(err)
		}
	}
	if o.Op == naming.Restore {
		return cmp.Or(checkRestored(done[step.StateList].Output.Text(), o.RestoreResources), o.Recovery.Restored(ctx, o.run))
	}
	o.Recovery.Converged(ctx)
	return nil
}

func (o *Operation) run(ctx context.Context, c step.Command) (step.Outcome, error) {
	if c.Planned != nil {
		debug.FreeOSMemory() // reading a plan of 20 MiB took 100 MiB, which the runtime and its providers now need
	}
	if c.Changes {
		env, remove := o.Root.RelativeDataDir()
		defer remove()
		c.Override = slices.Concat(c.Override, env)
	}
	recorded := o.Recorder.Record(ctx, &c)
	out, err := o.Locks.Run(ctx, c)
	recorded(out, o.cleanUp(ctx, out))
	if err != nil || out.TooLarge() {
		return out, err
	}
	if c.Changes {
		o.Steps.Report.Changed(changesMade(out.Output, o.approved), out.Output.Outputs)
	}
	if c.Changes || c.Name == step.Plan || c.Name == step.Refresh && out.Exit.Code == 0 {
		o.Steps.Report.FailedChecks(len(out.Output.FailedChecks))
	}
	o.warnOfSize(ctx, out.Output)
	return out, nil
}

// changesMade counts what an apply or a destroy did. With a saved plan it does not announce everything.
func changesMade(out *runtime.Output, saved plan.Summary) *result.Changes {
	if out.Counts == nil {
		return nil
	}
	made := &result.Changes{Add: out.Counts.Add, Change: out.Counts.Change, Destroy: out.Counts.Remove, Import: out.Counts.Import, Actions: out.Counts.Actions}
	for _, c := range out.Planned {
		if c.Moves() {
			made.Move++
		}
		if c.Action == "remove" {
			made.Forget++
		}
	}
	made.Move, made.Forget, made.OutputChanges = max(made.Move, saved.Move), max(made.Forget, saved.Forget), max(out.PlannedOutputs, saved.OutputChanges)
	return made
}

// cleanUp takes care of what a failed command left behind: its lock, and then its state, which is
// pushed under a new lock and compared with what is stored.
func (o *Operation) cleanUp(ctx context.Context, out step.Outcome) (ending recorder.Ending) {
	if out.Failure == nil {
		return ending
	}
	damage := o.Locks.Reopen(ctx)
	if out.Name != step.StatePush { // the state of a restore is still in the backup
		ending.State = o.Saver.Save(ctx, out)
	}
	if out.Failure.Reason == result.ReasonLockLost {
		o.Steps.Report.State(result.State{Saved: result.SavedNormally})
	}
	o.Locks.Settle(ctx, out, ending.State.Saved == result.SavedPushed)
	if ending.Torn = failure.ReasonOf(damage) == result.ReasonStateDamaged; ending.Torn {
		addDamage(out.Failure, damage)
	}
	return ending
}

// addDamage records that the failed step has left the state damaged, which matters more than why it
// failed. Only a state that could not be saved keeps its reason: restoring it mends the damage.
func addDamage(f *failure.Error, damage error) {
	f.Err = fmt.Errorf("%w; %w", f.Err, damage)
	f.Tail = strings.TrimSpace(damage.Error() + "\n" + f.Tail)
	if f.Reason != result.ReasonStateWrite || f.Step == step.StatePush {
		f.Kind, f.Reason = result.KindStep, result.ReasonStateDamaged
	}
}

// warnOfSize warns once, after a step, if the state is about to outgrow its runtime.
func (o *Operation) warnOfSize(ctx context.Context, output *runtime.Output) {
	secrets, limited := o.Backend.(backend.Secrets)
	if !limited || o.warned || backend.CanChunk(output.Tofu, output.Version) {
		return
	}
	ctx, cancel := timeout.BeforeStep(ctx, o.Steps.Stop)
	defer cancel()
	if warning := state.SizeWarning(secrets.SecretSize(ctx)); warning != "" {
		o.warned = true
		o.Steps.Console.Warn(warning)
		o.Steps.Console.Alert("StateNearlyFull", warning)
	}
}
