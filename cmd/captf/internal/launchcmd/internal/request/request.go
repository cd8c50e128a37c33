// Package request turns the command line of captf launch, and the files that it names, into a [Request].
// It refuses what it can tell is wrong before any Job exists.
package request

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/state"
)

// Env holds what is needed to turn a command line into a request. launchcmd.Env describes the fields without a comment.
type Env struct {
	Name     func() string
	Connect  func() (kubernetes.Interface, string, error)
	Terminal bool
	Listed   *stackfile.Stack // nil unless a stack file lists the stack
	Output   func(stackfile.Reading) (state.Output, error)
	// Provisional says why a plan gets no hash. It is empty unless the plan is provisional.
	Provisional string
	// Say tells the person something, unless that has been said before.
	Say func(format string, args ...any)
}

// Request is what one command is to do.
type Request struct {
	Client kubernetes.Interface
	Object *Object
	// Job names the existing Job to follow. It is empty if the command creates one.
	Job string
	// Retries is --retries: how many further Jobs may be started if pods are evicted.
	Retries int

	WaitForLock bool
	DryRun      bool
	Detach      bool
	JSON        bool
	FailOnDrift bool
	PlanJSON    string // the file of --plan-json
	Provisional string // as in [Env]

	command          *relaunch.Command
	requiresApproval bool
	// line formats a launch command for this stack, as the user would type it.
	line func(relaunch.Command) string
}

// Command returns the command line that repeats the launch. It is nil for an existing Job that does not record it.
func (r *Request) Command() *relaunch.Command {
	if r.command == nil || r.Object == nil {
		return r.command
	}
	return new(withShellVariables(*r.command, r.Object.fromShell))
}

// Request returns the request for the operation on the object that arg names.
func (o *Options) Request(ctx context.Context, e Env, arg string) (*Request, error) {
	if err := o.clearPlanJSON(); err != nil {
		return nil, err
	}
	if err := o.checkFlags(); err != nil {
		return nil, err
	}
	if err := o.checkCLIArgs(e.Terminal); err != nil {
		return nil, err
	}
	client, namespace, err := e.Connect()
	if err != nil {
		return nil, err
	}
	object, err := e.object(ctx, client, namespace, o, arg)
	if err != nil {
		return nil, err
	}
	if err := o.checkSecrets(ctx, client, namespace); err != nil {
		return nil, err
	}
	r := &Request{
		Client: client, Object: object, WaitForLock: o.waitForLock, DryRun: o.dryRun, Detach: o.detach,
		JSON: o.output == outputJSON, FailOnDrift: o.failOnDrift, PlanJSON: o.planJSON, Retries: o.retries,
		command: new(o.commandLine()), line: e.liner(arg, namespace),
	}
	r.Provisional, object.origin.provisional = e.Provisional, e.Provisional
	r.useStackFile(ctx, e, o, arg)
	if err := r.takeRequirement(ctx, e, o); err != nil {
		return nil, err
	}
	return r, nil
}

// checkFlags refuses empty values and redirected paths, and notes which paths of --include a person has typed.
func (o *Options) checkFlags() error {
	if err := cmdline.CheckNotEmpty(o.flags); err != nil {
		return err
	}
	if err := o.checkPaths(); err != nil {
		return err
	}
	o.typedInclude = slices.Clone(o.include[cmdline.Supplied(o.flags.Lookup("include")):]) // the stack file's come first
	return nil
}

// useStackFile gives the object the rules for a stack that the stack file lists. They need the record of the last apply,
// which only the launcher chooses.
func (r *Request) useStackFile(ctx context.Context, e Env, o *Options, arg string) {
	object := r.Object
	object.given.addsBackendConfig = e.Listed != nil && e.Listed.Has("backend-config") && !object.given.namesRoot()
	switch {
	case e.Listed == nil || o.recorded:
	case o.plansOrApplies():
		object.limitRecord = func(last *launch.Record, in inputs) (*launch.Record, error) {
			return o.listedRecord(e, last, in)
		}
		object.checkNew = func(in inputs) (string, error) { return r.checkUnlisted(ctx, e, in) }
	case object.given.usesRecord && !object.given.namesRoot():
		object.unrecorded = sync.OnceValues(func() (inputs, error) {
			in, err := e.unrecordedInputs(ctx, r.Client, object.id.Namespace, o, arg, object.given)
			return in, cmp.Or(err, r.checkUnrecordedDestroy(in))
		})
	}
}

func (e Env) liner(stack, namespace string) func(relaunch.Command) string {
	return func(c relaunch.Command) string { return c.Line(e.Name(), shell.Quote(stack)+" -n "+namespace) }
}

// clearPlanJSON removes an existing file of --plan-json. It runs before anything that can fail, so that a script never
// mistakes the file of an earlier plan for that of this one.
func (o *Options) clearPlanJSON() error {
	if o.planJSON == "" || o.dryRun {
		return nil
	}
	if err := repo.CheckTyped(o.planJSON, o.stackDir()); err != nil { // otherwise a link in a commit could make this remove another file
		return cmdline.Usagef("--plan-json %s: %w", o.planJSON, err)
	}
	if err := planjson.Clear(o.planJSON); err != nil {
		return cmdline.Usagef("--plan-json: %w: name a file in a writable directory", err)
	}
	return nil
}
