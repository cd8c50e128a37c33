package launch

import (
	"context"
	"encoding/json"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Object is an object that owns a state. A controller implements it for its own type. The methods
// must return the same values during a whole pass.
type Object interface {
	// Identity returns what all names are derived from.
	Identity() naming.Object
	// Reference returns the owner of the Jobs, which events are about: apiVersion, kind, name and
	// UID. Without a UID the Jobs have no owner, and events are about the Job instead.
	Reference() corev1.ObjectReference
	// Desired returns what should be done.
	Desired() Desired
	// Template returns the settings of the object's Jobs.
	Template() Template
	// Files returns the rendered root (main.tf.json, terraform.tfvars.json and so on) for the
	// desired operation. It is called only if a Job is about to be created.
	Files(ctx context.Context) (map[string][]byte, error)
}

// Completer is an [Object] that takes a part of its settings from earlier runs, as captf launch does.
type Completer interface {
	Object
	// Complete returns what replaces the results of Template and Files. It is called when a Job is due
	// and all earlier ones are booked. last is nil if no apply is recorded, and now if the state cannot
	// be read.
	Complete(last *Record, now *state.Summary) (Template, map[string][]byte, error)
}

// Desired says what should be done with an object.
type Desired struct {
	// Op is the operation, empty if nothing should be done. An apply is due as long as the state
	// has another InputsHash. Any other operation is due once for each InputsHash and Tick.
	Op naming.Op
	// InputsHash is the state.Inputs.Hash of the inputs that Files renders. If it is empty, an
	// apply is due once for each Tick.
	InputsHash string
	// Tick distinguishes runs with the same inputs, for example by the time of a scheduled drift
	// check or the nonce of a retry. A new Tick that is not empty makes an apply due once, too. The last
	// success of each operation is in the [History], so deleting its Job does not repeat it.
	Tick string
	// Once prevents further attempts after a failed one.
	Once bool
	// Paused prevents new Jobs. A Job that is already running continues and is booked.
	Paused bool
	// Release lets the object go without a destroy, once no Job runs. It goes with an empty Op, and only
	// a [Schedule] asks for it.
	Release bool
	// Applied is true if the object has been applied before. If there is no state then, it is lost.
	Applied bool
	// UseApplied gives a destroy, refresh, drift check or restore the root and image that
	// [Template.KeepApplied] has kept, if there are any. Today's may be wrong.
	UseApplied bool
	// Approval is what a person has approved.
	Approval Approval
	// Restore is what to restore, for the operation restore.
	Restore Restore
	// Scope limits the operation to targets, replaces resources or skips the refresh; it may be nil.
	// An operation with targets or replacements is due once for each InputsHash, Tick and Scope. Only
	// the last success outlives its Job, so remove the scope when it is done. A targeted apply or
	// destroy leaves the state with [PartialInputs], and never ends the object. For exec it has the command.
	Scope *naming.Scope
	// AttachPlanJSON makes a plan keep the runtime's JSON, which holds secrets, in Secrets of its Job.
	AttachPlanJSON bool
}

// Maintains reports whether the operation is about what has been applied, as a drift check or a destroy
// is, and not about a new version of the root.
func (d Desired) Maintains() bool {
	if d.Op == naming.Recover { // it needs the root of the killed apply, unless it comes before a destroy
		return d.UseApplied
	}
	if d.Op == naming.Plan {
		return d.Scope != nil && d.Scope.Destroy
	}
	return d.Op != naming.Apply && d.Op != naming.Fetch
}

// ends reports whether the end of the object is desired: a destroy of everything.
func (d Desired) ends() bool { return d.Op == naming.Destroy && !d.Scope.Targeted() }

// writes reports whether what is desired changes resources or edits the state. An edit is otherwise like
// a refresh: it leaves the inputs hash alone, or a controller would apply between two edits that belong
// together, and create again what the first has removed.
func (d Desired) writes() bool {
	c, _ := statecmd.Of(d.Op, d.Scope) // no Job runs an invalid one
	return statecmd.Writes(d.Op, c)
}

// mutates reports whether op changes resources.
func mutates(op naming.Op) bool {
	return op == naming.Apply || op == naming.Destroy || op == naming.Restore
}

// checks reports whether op only looks at what has been applied.
func checks(op naming.Op) bool { return op == naming.Drift || op == naming.Refresh }

// Approval is what a person has approved.
type Approval struct {
	// GuardDeletes stops an apply whose plan deletes or replaces resources.
	GuardDeletes bool
	// AllowDeletesHash is the inputs hash for which deletes are allowed despite GuardDeletes.
	AllowDeletesHash string
	// ExpectPlan is the hash of the only plan that an apply or destroy may carry out.
	ExpectPlan string
	// Await is how long an apply or destroy waits for an answer to its plan, in naming.AnnotationAnswer.
	// 0 does not ask.
	Await time.Duration `json:",omitempty"`
}

// mark returns the approval as it is recorded on a Job, empty if there is none.
func (a Approval) mark() string {
	if a == (Approval{}) {
		return ""
	}
	text, _ := json.Marshal(a) // cannot fail for strings and a bool
	return string(text)
}

// Restore names a backup or rescue set of the object.
type Restore struct {
	// Set is the name of the set, backup.Set.Name.
	Set string
	// Lineage is the lineage of the set, given by a person who wants to replace a state of another
	// lineage. Otherwise it is empty.
	Lineage string
}
