package operation

import (
	"slices"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

var initCommand = step.Command{Name: step.Init, Args: runtime.Args.Init}

// planCommand returns the command that saves the plan of a run in a file.
func (r Request) planCommand(s shape, file string) step.Command {
	isForPeople := s.isReviewed && (r.Op == naming.Plan || r.Approval.Await > 0 || r.keepsDiff())
	args := func(a runtime.Args) []string {
		a.PlanDestroy = r.Destroys()
		switch {
		case isForPeople:
			return a.ReadablePlan(file)
		case r.Op == naming.Refresh:
			return append(a.Plan(file, true), "-refresh-only")
		}
		return a.Plan(file, true)
	}
	isRepeated := s.form == judgedPlan && r.Op != naming.Plan // the command that follows prints the same plan again
	return step.Command{Name: step.Plan, Args: args, Locks: true, Readable: isForPeople, Quiet: isRepeated}
}

// changeCommand returns the command that carries out an apply, a destroy or a refresh. A plan without changes is applied
// too: that saves what its refresh has found, and a new encryption.
func (r Request) changeCommand(s shape, file string) step.Command {
	c := step.Command{Name: string(r.Op), Args: runtime.Args.Apply, Locks: true, Changes: true}
	switch r.Op {
	case naming.Destroy:
		c.Args = runtime.Args.Destroy
	case naming.Refresh:
		c = step.Command{Name: step.Refresh, Args: runtime.Args.RefreshOnly, Locks: true, Excused: (*runtime.Output).NothingToRefresh}
	}
	if s.form == savedPlan || r.GivenPlan != "" {
		c.Args = func(a runtime.Args) []string { return slices.Insert(a.ApplyPlan(file), 1, r.PlanVariables...) }
	}
	return c
}

// asRefresh returns the request of the refresh with which a drift check saves what it has found.
func (r Request) asRefresh() Request {
	r.Op = naming.Refresh
	return r
}

func (r Request) execCommand() step.Command {
	return step.Command{Name: step.Exec, Locks: r.Exec.Locks, Args: func(a runtime.Args) []string { return r.Exec.Args(a.LockTimeoutFlag()) }}
}

func pushCommand(dir *workdir.Dir) step.Command {
	return step.Command{Name: step.StatePush, Locks: true, Args: func(a runtime.Args) []string { return a.StatePush(dir.Restore(), true) }}
}

var listCommand = step.Command{Name: step.StateList, Args: runtime.Args.StateList}

// commands returns the commands that follow init and force-unlock in a run of this shape, as if each had something to do.
func (r Request) commands(s shape, dir *workdir.Dir) (all []step.Command) {
	switch r.Op {
	case naming.Recover, naming.Fetch:
		return nil
	case naming.Exec:
		return []step.Command{r.execCommand()}
	case naming.Restore:
		return []step.Command{pushCommand(dir), listCommand}
	case naming.Drift:
		return []step.Command{r.planCommand(s, dir.Plan()), r.asRefresh().changeCommand(s, dir.Plan())}
	}
	if s.form != oneStep && r.GivenPlan == "" {
		all = append(all, r.planCommand(s, dir.Plan()))
	}
	if s.isReviewed {
		all = append(all, step.Command{Name: step.Show, Args: func(a runtime.Args) []string { return a.Show(dir.Plan()) }})
	}
	if r.Op != naming.Plan {
		all = append(all, r.changeCommand(s, dir.Plan()))
	}
	return all
}
