package launchcmd

import (
	"context"
	"errors"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/follow"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/lastapply"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// Survey finds out which stacks have changed. One serves all stacks of a command.
type Survey = request.Survey

// Among connects one launch to a command that works on several stacks. The command sets the first fields, and the
// launch reports back in Report and the fields after it.
type Among struct {
	// Survey, if not nil, makes the launch only check whether the stack has changed, and start no Job.
	Survey *Survey
	// Provisional says why a plan gets no hash, if it is provisional.
	Provisional string
	// Approval is the value of --approve.
	Approval string
	// Ask and Answered are those of [follow.Env].
	Ask      func() (line <-chan string, end func())
	Answered func()

	follow.Report
	// Change is the answer of the Survey: why the stack has changed, or "".
	Change string
	// WasApplied is true if an earlier command has already applied the approved plan.
	WasApplied bool
}

// parser turns the argument of a command into a request. It returns nil if nothing is left to do.
type parser func(context.Context, request.Env, string) (*request.Request, error)

// parser returns what takes the place of [request.Options.Request] for a launch among several.
func (a *Among) parser(options *request.Options) parser {
	return func(ctx context.Context, e request.Env, name string) (_ *request.Request, err error) {
		if a.Survey != nil {
			a.Change, err = a.Survey.Change(ctx, e, options, name)
			return nil, err
		}
		e.Provisional = a.Provisional
		earlier, err := a.earlierApplies(ctx, e, name)
		if err != nil {
			return nil, err
		}
		if len(earlier) == 0 {
			return options.Request(ctx, e, name)
		}
		last := earlier[0]
		if !last.Succeeded() || last.Unrecorded() {
			e.Say("job %s has this approval already", last.Job)
			return request.AttachTo(ctx, e, last.Job)
		}
		e.Say("job %s has applied this plan already", last.Job)
		a.WasApplied, a.Job = true, last.Job
		a.ChangesOutputs = len(earlier) > 1 || last.Changes == nil || last.Changes.OutputChanges > 0
		return nil, nil
	}
}

// earlierApplies returns the applies that have already used the approval; see [carryingOut]. It returns none if another
// program has written the state since.
func (a *Among) earlierApplies(ctx context.Context, e request.Env, name string) ([]history.Run, error) {
	if a.Approval == "" {
		return nil, nil
	}
	target, err := inventory.ParseTarget(name)
	if err != nil {
		return nil, err
	}
	client, namespace, err := e.Connect()
	if err != nil {
		return nil, err
	}
	stack, err := inventory.Namespace{Client: client, Name: namespace, Captf: e.Name()}.FindStack(ctx, target)
	if errors.As(err, new(inventory.NoMatch)) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	// An unreadable history does no harm, because the runner also refuses a hash that has been used.
	past, _ := store.Store{Secrets: client.CoreV1().Secrets(namespace)}.Read(ctx, stack.Suffix)
	applies := carryingOut(past.WithJobs(stack.Jobs).Runs, a.Approval)
	if len(applies) == 0 || !applies[0].Succeeded() || applies[0].Unrecorded() {
		return applies, nil
	}
	set, err := chunks.API{Secrets: client.CoreV1().Secrets(namespace)}.GatherByName(ctx, stack.Object)
	if err != nil || lastapply.IsOverwritten(set) { // the history does not show what another program has written
		return nil, err
	}
	return applies, nil
}

// carryingOut returns the applies with this hash, newest first, if the newest is running or has succeeded, and if nothing
// has changed the stack since. A repeated command then needs no new Job. runs is sorted oldest first.
func carryingOut(runs []history.Run, hash string) (applies []history.Run) {
	for _, r := range slices.Backward(runs) {
		// Stop at the plan that gave this hash. A plan without changes gets the same hash each time, but has to be applied
		// again to record the new inputs.
		isPlannedAgain := r.Op == naming.Plan && r.Plan != nil && r.Plan.Hash == hash
		switch {
		case isPlannedAgain:
			return applies
		case r.Refused() || slices.Contains([]naming.Op{naming.Plan, naming.Drift, naming.Refresh, naming.Recover}, r.Op):
		case r.Op != naming.Apply || r.Approved != hash:
			return applies
		case len(applies) == 0 && !r.Succeeded() && r.Outcome != history.Running:
			return nil
		default:
			applies = append(applies, r)
		}
	}
	return applies
}
