package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/go-version"

	"github.com/captf/captf-runner/internal/options/invocation"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/runtime"
)

// prepare finds the state, waits for the other commands of this pod, and reads the root module.
func (p *inPlace) prepare(ctx context.Context) (err error) {
	o := &p.options
	p.steps.Hints = p.profile.hints(false)
	p.steps.Console.Secrets.Add(input.Secrets(p.host.Environ, false)...)
	if err := o.Validate(); err != nil {
		return err
	}
	p.dir, err = workdir.InPlace(o.Workdir, p.path(""), p.path(cmp.Or(p.getenv("TF_DATA_DIR"), ".terraform")), &p.users)
	if err != nil {
		return err
	}
	p.onClose(p.dir.Close)
	if err := p.place.ChooseInitialised(p.dir); err != nil {
		return err
	}
	p.caller.Check = p.place.CheckStillSelected
	// The state comes first. A command that waited for it while it has joined the folder would block the recovery of
	// the command that it waits for.
	turn := p.users
	p.onClose(turn.Close)
	if err := turn.TakeTurn(filepath.Join(o.Workdir, "state-"+p.place.Suffix())); err != nil {
		return err
	}
	if err := p.users.Join(p.dir.Root); err != nil {
		return err
	}
	if err := p.connect(); err != nil || p.place.Cluster == nil {
		return cmp.Or(err, p.place.NoAccess)
	}
	p.messages.Words = inPlaceWords(filepath.Base(o.Bin[0]), p.stores.Records.Flags)
	p.stores.Rescue.SharesRoot = true
	if p.profile.takesTurns {
		if err := p.standalone.FindPod(ctx); err != nil {
			return err
		}
	}
	return inOrder(ctx, p.readRoot, p.describeOperation)
}

// path returns the file that the runtime would open for a path in its arguments.
func (p *inPlace) path(name string) string {
	path, _ := syscall.Getwd() // not os.Getwd, whose symbolic links would mislead a ".."
	for _, next := range []string{p.given.Dir, name} {
		if filepath.IsAbs(next) {
			path = ""
		}
		path = filepath.Join(path, next)
	}
	return path
}

// regularFile is [inPlace.path] for a file that several commands are going to read. A pipe can be read only once, and a
// path such as /dev/stdin means another file in each process.
func (p *inPlace) regularFile(name string) (string, error) {
	path := p.path(name)
	info, err := os.Stat(path)
	if err == nil && (!info.Mode().IsRegular() || strings.HasPrefix(path, "/dev/fd/") || path == "/dev/stdin" || strings.HasPrefix(path, "/proc/")) {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	return path, err
}

func (p *inPlace) readRoot(ctx context.Context) (err error) {
	from := input.Sources{Bin: p.options.Bin, Environ: p.host.Environ, HideVars: p.options.HideVars, Origin: p.dir.Root}
	if p.given.Dir != "" {
		from.Bin = append(from.Bin, "-chdir="+p.given.Dir)
	}
	for _, arg := range p.given.Variables {
		if name, isFile := strings.CutPrefix(arg, invocation.VarFile); isFile {
			if arg, err = p.regularFile(name); err != nil {
				return err
			}
			arg = "@" + arg
		}
		from.Vars = append(from.Vars, strings.TrimPrefix(arg, invocation.Var))
	}
	p.root, p.steps.Runtime, err = input.ReadInPlace(ctx, from, p.dir, p.steps.Console, p.steps.Stop)
	return err
}

// describeOperation turns the caller's command into the request for an operation, and sets where its output goes.
func (p *inPlace) describeOperation(ctx context.Context) (err error) {
	o, given, savedPlan := &p.options, p.given, ""
	if given.SavedPlan != "" {
		if savedPlan, err = p.regularFile(given.SavedPlan); err != nil {
			return err
		}
		note := planNote{Suffix: p.place.Suffix(), Inputs: p.root.Fixed}
		text, _ := os.ReadFile(p.noteOf(savedPlan)) // a plan from another pod has none
		p.knowsPlan = json.Unmarshal(text, &note) == nil
		if note.Suffix != p.place.Suffix() { // the runtime goes by the backend in the plan
			return errors.New("the plan is for another state than the last init")
		}
		p.root.Fixed, o.Scope = note.Inputs, note.Scope
	}
	if given.Out+savedPlan != "" { // the recovery has to know what the plan is for
		o.Op = naming.Apply
		if o.Scope.Destroy {
			o.Op = naming.Destroy
		}
	}
	ephemeral, err := p.root.Ephemeral()
	p.buildRequest()
	p.request.GivenPlan = savedPlan
	if savedPlan != "" || len(ephemeral) > 0 || len(given.Variables) > 0 && p.comparesVariables(ctx) {
		p.request.PlanVariables = given.Variables
	}
	p.request.Approval.KeepDiff = o.KeepDiff && savedPlan == "" && !given.JSON && len(ephemeral) == 0
	p.steps.Args = runtime.Args{
		Variables: given.Variables, Parallelism: given.Parallelism, Targets: o.Scope.Targets, Replace: o.Scope.Replace, SkipRefresh: o.Scope.SkipRefresh,
	}
	p.caller.ReadsJSON, p.caller.Destroys = given.JSON, given.Op == naming.Destroy
	p.steps.Console.Stdout, p.steps.Console.Stderr = p.caller.Out, p.caller.Err
	if given.JSON || given.Op == naming.Plan { // standard output is for the runtime's own bytes
		p.steps.Console.Stdout = io.Discard
	}
	return err
}

// comparesVariables reports whether the runtime, when it applies a saved plan, refuses a variable from the environment or
// from terraform.tfvars that differs from the plan's. A -var that has overridden that value is then needed again. Older
// runtimes refuse a -var there.
func (p *inPlace) comparesVariables(ctx context.Context) bool {
	tofu, release, _ := p.steps.Runtime.Identify(ctx)
	v, err := version.NewVersion(release)
	return tofu && err == nil && v.Core().GreaterThanOrEqual(version.Must(version.NewVersion("1.11.0")))
}

// planNote is what a plan with -out leaves for the apply of its file, whose command line does not say it.
type planNote struct {
	Suffix string
	Inputs input.Digests
	Scope  naming.Scope
}

// noteOf returns the file for the [planNote] of a saved plan. It goes by the content, since a script may move the plan.
func (p *inPlace) noteOf(plan string) string {
	content, _ := os.ReadFile(plan)
	return filepath.Join(p.options.Workdir, fmt.Sprintf("plan-%x", sha256.Sum256(content)))
}

// planAsideMark returns the file that exists once a plan of this pod has stepped aside.
func (p *inPlace) planAsideMark() string { return filepath.Join(p.options.Workdir, "plan-aside") }

// enter waits until no other pod works on the state, and reads what earlier applies have left. It releases no lock.
func (p *inPlace) enter(ctx context.Context) (err error) {
	p.wire(ctx)
	if p.profile.takesTurns {
		err = inOrder(ctx, p.standalone.Enter, p.place.EnterInitialised)
	}
	if err == nil {
		p.left, err = p.operation.ReadLeftovers(ctx)
	}
	if err != nil {
		return err
	}
	// The advice to plan again would lead nowhere, because the script's next plan would step aside too.
	_, noPlanAside := os.Stat(p.planAsideMark())
	if p.given.SavedPlan != "" && !p.knowsPlan && noPlanAside == nil && p.left != (operation.Leftovers{}) {
		return errors.New("an earlier apply was interrupted, and the plan has run without recovery")
	}
	return p.operation.Locks.Check(ctx, string(p.given.Op))
}

// leave lets the next pod begin. It is called after a failure too.
func (p *inPlace) leave(ctx context.Context) {
	p.operation.Resumption.Close(ctx)
	p.place.Leave(ctx)
	p.operation.Waits.Close(ctx)
	p.standalone.Leave(ctx)
}

// operate carries out the caller's command.
func (p *inPlace) operate(ctx context.Context) error {
	op, given := p.operation, p.given
	recoverFirst, carryOut := op.Recover, p.change
	switch {
	case given.Out != "":
		recoverFirst, carryOut = op.RecoverForPlan, p.plan
	case given.Op == naming.Plan && (p.left.Pending || p.left.Unjudged):
		return p.planBeforeRecovery()
	case given.Op == naming.Plan:
		return inOrder(ctx, p.forceUnlock, p.plan)
	case given.SavedPlan != "" && (p.left.Unjudged || p.left.Pending && p.place.MayHaveDeadLock(op)):
		return operation.PlanAgain()
	case given.SavedPlan != "":
		recoverFirst = op.AdmitPlan
	}
	rejoin := func(context.Context) error { return p.users.Join(p.dir.Root) }
	return inOrder(ctx, p.forceUnlock, recoverFirst, rejoin, carryOut)
}

// planBeforeRecovery runs a plan that is not saved, while an interrupted apply is not dealt with. A dead lock stays,
// because it shows the next apply that nobody has written the state since, and keeps a bare apply from creating things
// twice.
func (p *inPlace) planBeforeRecovery() (err error) {
	p.steps.Console.Warn("an earlier apply was interrupted, and this plan may not show what the next one does: " +
		"an apply, or a plan with -out, recovers first")
	p.exit, err = p.caller.RunAsGiven(p.steps.Stop, "-lock=false")
	if p.exit == 0 && p.given.DetailedExitCode { // a script that applies only changes would otherwise never recover
		p.exit = 2
	}
	return err
}

// plan runs the caller's own plan.
func (p *inPlace) plan(ctx context.Context) (err error) {
	p.exit, err = p.caller.RunAsGiven(p.steps.Stop)
	if p.exit == 0 || p.exit == 2 {
		if p.given.Out != "" {
			text, _ := json.Marshal(planNote{p.place.Suffix(), p.root.Fixed, p.given.Scope})
			_ = os.WriteFile(p.noteOf(p.path(p.given.Out)), text, 0o600) // without it, a recovery only asks more
		}
		return nil
	}
	// A second signal, or an error of the backend, may have kept even a runtime that exits with 1 from unlocking.
	if p.exit < 0 || p.steps.Stop.Cause() != nil {
		p.operation.Locks.MayBeHeld()
	}
	p.operation.Recovery.RestoreInputs(ctx, cmp.Or(err, context.Canceled))
	return err
}

// change runs an apply or a destroy, and then prints the outputs as the runtime would.
func (p *inPlace) change(ctx context.Context) error {
	if err := p.operation.Run(ctx); err != nil || !p.caller.HasOutputs || p.given.JSON {
		return err
	}
	err := p.steps.Read(ctx, step.Reading{Name: step.Output, Args: []string{"output", "-no-color"}}, func(out io.Reader) error {
		text, err := io.ReadAll(out)
		p.steps.Console.Relay("\nOutputs:\n\n"+strings.TrimSuffix(string(text), "\n"), false)
		return err
	})
	if err != nil {
		p.steps.Console.Warn("the apply has succeeded, but its outputs cannot be shown", "error", err)
	}
	return nil
}
