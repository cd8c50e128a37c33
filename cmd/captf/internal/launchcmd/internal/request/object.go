package request

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Object is the stack that the command line names, in the form that the launcher takes: a [launch.Completer]. Unlike a
// controller's custom resource, it does not exist in the API server. So it owns nothing, and events are attached to its
// Jobs.
type Object struct {
	id      naming.Object
	cluster string // value of --cluster-name
	desired launch.Desired
	given   inputs
	origin  origin
	command relaunch.Command   // the command line to store on the Job
	lifts   types.UID          // with --require-approval=false: the UID of the requirement that a successful apply removes
	note    func(string)       // prints a note about what Complete has taken from the last apply or the shell
	check   func(inputs) error // validates the inputs once they have their defaults; nil for attach
	// recordedPolicy returns the policy of the last recorded apply. It is nil for a run that no policy checks.
	recordedPolicy func(last *launch.Record) (string, error)
	policyFile     string // the stack file, if --policy has come from there
	// withOutputs is [Env.withEphemeralOutputs]; nil for attach.
	withOutputs func(inputs, *launch.Record, launch.Desired) (inputs, error)
	// checkRootless is called for a destroy that has neither a root module nor a record.
	checkRootless func() error

	// Each of these is nil unless the stack file lists the stack, and the operation needs it.
	unrecorded  func() (inputs, error)                               // returns the inputs for a stack without a record
	limitRecord func(*launch.Record, inputs) (*launch.Record, error) // returns what a plan or an apply may take from a record
	checkNew    func(inputs) (warning string, _ error)               // checks a plan or an apply of a stack without a record or resources

	// Complete sets the following fields.
	before    *state.Summary
	hasImage  bool
	omitted   []string
	policy    string   // the policy that was taken from the last apply
	fromShell []string // the variables that have got their values from the shell
}

func (o *Object) Identity() naming.Object           { return o.id }
func (o *Object) Reference() corev1.ObjectReference { return corev1.ObjectReference{} }
func (o *Object) Desired() launch.Desired           { return o.desired }
func (o *Object) Template() launch.Template         { return o.given.Template }

// Files always fails. The launcher never calls it, because it gets the files from [Object.Complete].
func (o *Object) Files(context.Context) (map[string][]byte, error) { return nil, errors.ErrUnsupported }

// Complete returns the Job's template and files. It fills in what the command line leaves out from the record of the
// last apply, the parameter last. The parameter now describes the current state. Both may be nil.
func (o *Object) Complete(last *launch.Record, now *state.Summary) (launch.Template, map[string][]byte, error) {
	applied := last
	if !o.given.usesRecord {
		last = nil
	}
	in, err := o.withPolicy(applied)
	if err == nil && last == nil {
		in, err = o.withoutRecord(in)
	}
	if err == nil && last != nil && o.limitRecord != nil {
		last, err = o.limitRecord(last, in)
		applied = last
	}
	if err == nil && o.withOutputs != nil {
		in, err = o.withOutputs(in, last, o.desired)
	}
	if err != nil {
		return in.Template, nil, err
	}
	in, notes, err := in.withDefaults(last, o.desired)
	if err == nil && o.check != nil {
		err = o.check(in)
	}
	if err == nil && in.folder != nil {
		err = in.folder.addTo(&in, applied, now, o.desired)
	}
	if err == nil && o.desired.Op == naming.Apply {
		err = cmp.Or(in.takeSelected(applied, o.desired), in.checkPolicyLasts(o.note))
	}
	if err == nil && applied == nil && o.checkNew != nil && (now == nil || now.Resources == 0) {
		o.origin.warning, err = o.checkNew(in)
	}
	err = cmp.Or(err, checkDestination(o.desired, in))
	if err != nil {
		return in.Template, nil, err
	}
	if in.folder != nil {
		o.origin.checkout = in.folder.checkout
	}
	o.judgeSource(&in, applied, now)
	in.recordedDigest = in.digest(o.desired)
	o.origin.command = withShellVariables(o.command, in.shell.taken).Encode()
	o.fromShell = in.shell.taken
	if applied != nil {
		o.omitted = in.omittedFlags(applied.Access)
	}
	in.Adjust = o.mark
	o.before = now
	if in.remembersPolicy {
		o.policy = in.Policy
	}
	o.hasImage = in.Image != ""
	if last == nil {
		in = in.keepingOutputs(now)
	}
	for _, note := range notes {
		o.note(note)
	}
	if in.Parallelism == 0 {
		in.Parallelism = o.shellParallelism(in)
	}
	return in.job()
}

// withoutRecord returns the inputs for a run that has no record to complete them from.
func (o *Object) withoutRecord(in inputs) (_ inputs, err error) {
	if o.unrecorded != nil {
		in, err = o.unrecorded()
	}
	if err == nil && o.desired.Op == naming.Destroy && !in.namesRoot() && o.checkRootless != nil {
		err = o.checkRootless()
	}
	return in, err
}

// shellParallelism returns the limit in the shell's TF_CLI_ARGS, or 0. The Job gets it as a flag, which would lift a
// lower limit in the Job's own environment. So only 1 is taken then.
func (o *Object) shellParallelism(in inputs) int {
	n := passenv.Parallelism(o.desired.Op, os.Getenv)
	if n > 1 && in.shell.inJob(in.Template, runflag.Parallelism.Env()) {
		o.note("warning: not taken from your shell, because the Job may have a lower CAPTF_PARALLELISM: -parallelism (use --parallelism)")
		return 0
	}
	return n
}

// withPolicy returns the inputs of the command line, with the policy that the run gets.
func (o *Object) withPolicy(last *launch.Record) (inputs, error) {
	in := o.given
	if o.recordedPolicy == nil {
		return in, nil
	}
	recorded, err := o.recordedPolicy(last)
	if err != nil {
		return in, err
	}
	note, err := in.takePolicy(recorded, o.policyFile)
	if note != "" {
		o.note(note)
	}
	return in, err
}

func (o *Object) mark(job *batchv1.Job) {
	o.origin.mark(job)
	if o.lifts != "" {
		job.Annotations[requirement.AnnotationLifts] = string(o.lifts)
	}
}

// Before returns the state that the Job starts from, or nil if that is not known.
func (o *Object) Before() *state.Summary { return o.before }

// OmittedFlags returns the flags that the last apply had, and that the Job lacks.
func (o *Object) OmittedFlags() []string { return o.omitted }

// RememberedPolicy returns the Job's policy if it was taken from the last apply, and otherwise "".
func (o *Object) RememberedPolicy() string { return o.policy }

// Cluster returns the value of --cluster-name.
func (o *Object) Cluster() string { return o.cluster }

// CheckImage returns an error if neither the command line nor the last apply has named an image. That
// only matters once the launcher has refused the template, because a destroy may need no Job.
func (o *Object) CheckImage() error {
	if !o.hasImage {
		return errNoImage
	}
	return nil
}

// CalledModule is the address of the image's module in a generated root module, which only calls that module.
const CalledModule = "module." + naming.ModuleCall

// object builds the object from flags and files.
func (e Env) object(ctx context.Context, client kubernetes.Interface, namespace string, o *Options, arg string) (*Object, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	given, err := e.inputs(o)
	if err != nil {
		return nil, err
	}
	given.shell = readShell(ctx, client.CoreV1().Secrets(namespace))
	stacks := inventory.Namespace{Client: client, Name: namespace, Captf: e.Name()}
	id, err := e.identity(ctx, stacks, arg, o.cluster, o.op == naming.Apply || o.op == naming.Plan, given.OwnBackend)
	if err != nil {
		return nil, err
	}
	if err := e.checkRenamed(ctx, stacks, id, o, given.backend != nil); err != nil {
		return nil, err
	}
	found := &Object{id: id, cluster: o.cluster, given: given, origin: origin{note: e.cutNote(o.note)}, note: func(text string) { e.Say("%s", text) }}
	found.command = o.recordedCommand()
	found.check = func(in inputs) error { return e.checkShell(ctx, client.CoreV1().Secrets(namespace), o, in) }
	found.withOutputs = e.withEphemeralOutputs
	found.checkRootless = func() error { return checkNoOwnBackend(ctx, client, id) }
	if runflag.TakesPolicy(o.op, o.scope()) {
		roots := rootstore.Store{Secrets: client.CoreV1().Secrets(namespace), Object: id}
		found.recordedPolicy = func(last *launch.Record) (string, error) { return recordedPolicy(ctx, roots, last) }
	}
	found.policyFile = o.policyFile()
	if o.dir != "" {
		if err := e.checkCloud(id, arg, o.dir, given.folder.module); err != nil {
			return nil, err
		}
		if err := e.checkLocalState(ctx, client, id, arg, o, found.given.backend); err != nil {
			return nil, err
		}
	}
	await, err := o.await(e.Terminal)
	if o.adoptByName && (await > 0 || o.approve != "") {
		e.Say("warning: --adopt-by-name has no effect, because this apply asks for an approval or has one")
	}
	if o.policy != "" && (o.op == naming.Destroy || o.planDestroy) {
		e.Say("warning: --policy does not check a destroy or its plan")
	}
	found.given.Deadline += await
	found.desired = launch.Desired{
		Op: o.op, Once: true, Scope: o.scope(), AttachPlanJSON: o.planJSON != "",
		UseApplied: o.recorded || (o.op == naming.Recover && given.usesRecord && !given.namesRoot()),
		// The launcher runs an operation once for each value of Tick, so the current time gives every command a run of
		// its own.
		Tick:     time.Now().UTC().Format(time.RFC3339Nano),
		Approval: launch.Approval{GuardDeletes: o.guardDeletes, ExpectPlan: o.approve, Await: await},
		Restore:  launch.Restore{Set: o.backup, Lineage: o.lineage},
	}
	if err == nil && o.dir != "" && (o.keepNothing || !found.desired.Maintains()) {
		err = found.given.folder.packEarly(found.given)
	}
	return found, err
}

// isUnreviewedApply reports whether d is an apply whose plan nobody reads first.
func isUnreviewedApply(d launch.Desired) bool { return d.Op == naming.Apply && !isReviewed(d) }

// checkDestination refuses a command such as state mv or import whose destination is outside [CalledModule], if the
// root module is generated. That root module declares no resources, so the next apply would destroy the object.
func checkDestination(d launch.Desired, in inputs) error {
	c, err := statecmd.Of(d.Op, d.Scope)
	to := c.Destination()
	if err == nil && to != "" && in.calls() && to != CalledModule && !strings.HasPrefix(to, CalledModule+".") {
		return cmdline.Usagef("the root only calls the module, so it cannot declare %s: write %s.%[1]s, or name another root with -f or --root", to, CalledModule)
	}
	return err
}
