package follow

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/wholediff"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/attachment"
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// finish prints how the run ended, with its diff and outputs. It returns nil for exit code 0, and otherwise an [Exit].
func (f *follower) finish(ctx context.Context, run launch.Run) error {
	succeeded := run.Outcome.Verdict == launch.Succeeded
	if f.request.PlanJSON != "" && succeeded {
		// Write the file before the hash is printed. If the write fails, a script must not get a hash to approve.
		if err := f.savePlanJSON(ctx, run); err != nil {
			return Exit{Code: result.ExitRetry, Err: fmt.Errorf("plan succeeded, but --plan-json failed: the JSON of job %s: %w; plan again", run.Name, err)}
		}
	}
	run = f.withoutVoidHash(run)
	f.noteReport(run)
	code := run.Outcome.ExitCode()
	if f.request.FailOnDrift {
		code = run.Outcome.Result.FailingOnDrift(code)
	}
	lost := lostAnswer(run)
	if lost != nil {
		code = result.ExitRetry
	}
	var outputs map[string]state.Output
	var unread error // set if the API server has failed, but not if the state itself is unreadable
	if succeeded && keepsOutputs(run.Op) {
		outputs, unread = f.outputs(ctx)
		if unread != nil && state.ReasonOf(unread) != state.Unavailable {
			f.Screen.Say("the outputs cannot be read: %v", unread)
			unread = nil
		}
	}
	if f.request.JSON {
		f.Screen.JSON(run, code, outputs)
	} else if lost == nil {
		f.printDiff(ctx, run)
		f.printEnd(f.withoutSaved(ctx, run))
		f.Screen.Outputs(outputs)
	}
	if succeeded && f.request.Provisional != "" {
		f.Screen.Say("%s", f.request.Provisional)
	}
	f.printUndo(ctx, run)
	switch {
	case code != result.ExitDone:
		return Exit{Code: code, Err: lost}
	case unread != nil:
		return Exit{Code: result.ExitRetry, Err: fmt.Errorf("%s succeeded, but its outputs could not be read: %w; %s launch attach %s -n %s prints them",
			run.Op, unread, f.Screen.Captf(), run.Name, f.id.Namespace)}
	}
	return nil
}

// lostAnswer returns an error for a plan or a drift check that has succeeded, but whose final result is gone or cut. The
// result is all that those are run for, and exit code 0 would claim that there is no drift.
func lostAnswer(run launch.Run) error {
	o := run.Outcome
	if o.Verdict != launch.Succeeded || run.Op != naming.Plan && run.Op != naming.Drift || o.Result != nil && !o.Result.Partial {
		return nil
	}
	return fmt.Errorf("job %s has ended, but its result is lost: launch it again; "+
		"a pod with more than three containers, as in a service mesh, needs the right to get pods", run.Name)
}

// withoutVoidHash returns the run without its plan hash, if a recovery or the apply of another stack has to run before
// that plan can be applied. The user then cannot approve a hash that is of no use.
func (f *follower) withoutVoidHash(run launch.Run) launch.Run {
	r := run.Outcome.Result
	isProvisional := f.request.Provisional != "" && r != nil && r.Plan != nil
	if !r.AwaitsRecovery() && !isProvisional {
		return run
	}
	outcome := *run.Outcome
	res := *run.Outcome.Result
	plan := *run.Outcome.Result.Plan
	plan.Hash = ""
	res.Plan = &plan
	outcome.Result = &res
	run.Outcome = &outcome
	return run
}

func (f *follower) printEnd(run launch.Run) {
	f.Screen.End(display.Ending{
		Object: f.id, Run: run, StartProblem: f.startProblem, OmittedFlags: f.request.Object.OmittedFlags(), TakeFinalLine: f.log.takeFinalLine,
		RememberedPolicy: f.request.Object.RememberedPolicy(), PlanCommand: f.planCommand(),
	})
}

// planCommand returns [display.Ending.PlanCommand]. No approval gets past --guard-deletes, which needs other advice.
func (f *follower) planCommand() string {
	c := f.request.Command()
	if c == nil || (c.Op != naming.Apply && c.Op != naming.Destroy) || c.GuardsDeletes() {
		return ""
	}
	return c.Plan().Line(f.Screen.Captf(), f.Screen.Target(f.id))
}

func keepsOutputs(op naming.Op) bool {
	return op == naming.Apply || op == naming.Refresh || op == naming.Restore
}

// outputs returns the outputs in the state.
func (f *follower) outputs(ctx context.Context) (map[string]state.Output, error) {
	set, err := f.gatherState(ctx)
	if err != nil {
		return nil, err
	}
	sum, err := set.Read(false)
	if errors.Is(err, state.Elsewhere) || errors.Is(err, state.Encrypted) {
		in := inventory.Namespace{Client: f.request.Client, Name: f.id.Namespace}
		copied, unread := retry(ctx, f.Poll, func() (map[string]state.Output, error) {
			return in.CopiedOutputs(ctx, naming.Suffix(set.Object), set.Found[0].Data)
		})
		if copied != nil || unread != nil {
			return copied, unread
		}
	}
	if err != nil {
		return nil, err
	}
	return sum.Outputs, nil
}

func (f *follower) gatherState(ctx context.Context) (*chunks.Set, error) {
	api := chunks.API{Secrets: f.launcher.Clients.Secrets, Leases: f.launcher.Clients.Leases}
	return retry(ctx, f.Poll, func() (*chunks.Set, error) { return api.Gather(ctx, f.id) })
}

func (f *follower) secret(ctx context.Context, name string) (*corev1.Secret, error) {
	return retry(ctx, f.Poll, func() (*corev1.Secret, error) {
		return f.launcher.Clients.Secrets.Get(ctx, name, metav1.GetOptions{})
	})
}

// printDiff prints the diff that a run has stored in a Secret. It prints nothing if the user has already seen the diff
// when asked for an approval, or if the run has failed for another reason than a policy. On a terminal it also skips
// the diff of an apply that has only finished the rest of an approved plan.
func (f *follower) printDiff(ctx context.Context, run launch.Run) {
	var name string
	r := run.Outcome.Result
	switch {
	case r != nil && r.Plan != nil:
		name = r.Plan.Review
	case r != nil && r.Drift != nil:
		name = r.Drift.Review
	}
	byPolicy := run.Outcome.Reason == string(result.ReasonPolicy)
	// a long diff would push the errors at the end of the log off the screen
	hidesErrors := run.Outcome.Verdict == launch.Failed && !byPolicy
	if f.asked == run.Name || name == "" || hidesErrors {
		return
	}
	finishedApproved := run.Outcome.Verdict == launch.Succeeded && run.Op != naming.Plan && r.Plan != nil && r.Plan.RestOf != ""
	// A resumed apply has only the rest of the approved plan as its diff. Do not show that on a terminal.
	if finishedApproved && table.Terminal(f.Screen.Err) {
		return
	}
	var kept review.Review
	secret, err := f.secret(ctx, name)
	if err == nil {
		kept, err = review.FromData(secret.Data)
	}
	if err != nil {
		f.Screen.Say("the diff cannot be read: %v", err)
		return
	}
	switch { // The diff is printed after the run's log, so say what it is.
	case run.Outcome.Verdict == launch.Blocked, run.Outcome.Verdict == launch.PlanChanged, byPolicy:
		f.Screen.Say("this plan was not applied:")
	case run.Op == naming.Apply:
		f.Screen.Say("this was the plan of the apply:")
	}
	f.Screen.Diff(f.withWholeDiff(ctx, name, kept))
}

// withWholeDiff returns the review r, which was read from the Secret called name, with its complete diff. If the
// complete diff cannot be loaded, it warns and keeps the shortened one, whose text says that it is cut.
func (f *follower) withWholeDiff(ctx context.Context, name string, r review.Review) review.Review {
	if err := wholediff.Load(ctx, f.launcher.Clients.Secrets, name, &r); err != nil {
		f.Screen.Say("warning: %v", err)
	}
	return r
}

// printUndo says how to undo the run, if it has edited the state.
func (f *follower) printUndo(ctx context.Context, run launch.Run) {
	command, _ := statecmd.Of(run.Op, run.Scope) // a Job is never created for an invalid command
	before := f.request.Object.Before()
	if !command.Edits || before == nil || run.Outcome.Verdict != launch.Succeeded {
		return
	}
	// Ignore an error. Undo then points to captf state backups, which lists the same backups.
	sets, _ := backup.Store{Secrets: f.launcher.Clients.Secrets}.List(ctx, f.id)
	f.Screen.Undo(f.id, run.Outcome.Result, before, sets)
}

// withoutSaved returns the run with a shorter list of unsaved resources: without deletes, and without the resources
// that are in the state after all. A killed runner lists everything that it had begun, although a checkpoint may have
// saved some of that. If the state cannot be read, the list stays as it is.
func (f *follower) withoutSaved(ctx context.Context, run launch.Run) launch.Run {
	if r := run.Outcome.Result; r == nil || !r.Partial || r.Unsaved == nil {
		return run
	}
	stored := f.stored(ctx)
	if stored.Instances == nil {
		return run
	}
	outcome := *run.Outcome
	res := *run.Outcome.Result
	unsaved := *run.Outcome.Result.Unsaved
	unsaved.Resources = slices.DeleteFunc(slices.Clone(unsaved.Resources), func(u result.UnsavedResource) bool {
		isSaved := u.ID != "" && stored.Has(u.Address, u.ID)
		return isSaved || u.Action == "delete" // the next refresh finds how far a delete got
	})
	unsaved.Count -= len(res.Unsaved.Resources) - len(unsaved.Resources)
	res.Unsaved = &unsaved
	outcome.Result = &res
	run.Outcome = &outcome
	return run
}

// stored returns the object's state, or a zero one if it cannot be read.
func (f *follower) stored(ctx context.Context) (stored tfstate.File) {
	set, err := f.gatherState(ctx)
	if err != nil {
		return stored
	}
	content, err := set.Source(false).Open()
	if err == nil {
		data, _ := io.ReadAll(content) // after a read error, Parse fails on the truncated data
		stored, _ = tfstate.Parse(data)
	}
	return stored
}

// savePlanJSON reads the plan's JSON from the Job's Secrets, and writes it to the file of --plan-json. The JSON must
// have the digest that the run's result gives, so that the file is sure to show the plan whose hash is printed.
func (f *follower) savePlanJSON(ctx context.Context, run launch.Run) error {
	r := run.Outcome.Result
	if r == nil || r.Plan == nil || r.Plan.JSON == "" {
		return errors.New("the result names none")
	}
	name := attachment.PlanJSON(run.Name)
	document, err := attachment.Join(func(n int) ([]byte, error) {
		secret, err := f.secret(ctx, naming.Part(name, n))
		switch {
		case absent.Is(err):
			return nil, nil
		case err != nil:
			return nil, err
		}
		return secret.Data[attachment.Key], nil
	})
	if err != nil {
		return fmt.Errorf("secret %s: %w", name, err)
	}
	if planjson.Digest(document) != r.Plan.JSON {
		return fmt.Errorf("secret %s has another plan than %s", name, r.Plan.Hash)
	}
	return planjson.Write(f.request.PlanJSON, document)
}

// sayGone reports a destroy that needed no Job. If the stack never had a state, the user may have mistyped its name or
// its namespace, so sayGone checks the namespace and suggests similar names.
func (f *follower) sayGone(ctx context.Context, r launch.Report) error {
	if r.State != nil || len(r.Runs) > 0 {
		f.Screen.Say("nothing is left of the state")
		return nil
	}
	id := f.id
	in := inventory.Namespace{Client: f.request.Client, Name: id.Namespace}
	if err := in.Exists(ctx); err != nil {
		return err
	}
	f.Screen.Say("nothing was destroyed: namespace %s has no state of %s", id.Namespace, f.Screen.Stack(id))
	similar := in.Similar(ctx, id)
	if len(similar) > 0 {
		f.Screen.Say("did you mean %s?", strings.Join(similar, " or "))
	}
	return nil
}
