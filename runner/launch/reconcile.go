package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// Spec is what [Launcher.Reconcile] needs to know about an object.
type Spec struct {
	// Owner is the object: apiVersion, kind, namespace, name and UID.
	Owner corev1.ObjectReference
	// Cluster is the Cluster API cluster that the object belongs to, if any. It must never change.
	Cluster string
	// Files is the root module, for example from [Root.Files]. An apply is due when it changes, or
	// the Image, Vars or VarFiles of Template.
	Files    map[string][]byte
	Template Template // KeepApplied and KeepRoot are always on
	Schedule Schedule
	// Variables and VariablesFrom give the root's variables values, and a change makes an apply due.
	// While a source is missing nothing starts, except a deletion that does not need it. Sources are
	// read again every [SourceInterval].
	Variables     map[string]json.RawMessage
	VariablesFrom []VariableSource
	// OutputsTo names a Secret that gets the outputs, sensitive ones too, whenever the object is Ready.
	// It has a key for each, with a string as it is and any other value as JSON.
	OutputsTo string

	// salt keeps those who may only read Jobs from guessing a secret by the inputs hash.
	salt []string
	// secrets has the values that came from Secrets, and lacking the variables that have none.
	secrets []json.RawMessage
	lacking []lack
	// unwitnessed is true if the object is being deleted and has no witness.
	unwitnessed bool
}

// SourceInterval is the longest Status.After of an object with VariablesFrom or OutputsTo.
const SourceInterval = 30 * time.Second

func (s Spec) inputsHash() string {
	t := s.Template
	flags := slices.Concat(t.VarFiles, t.Vars, s.salt)
	if t.Root != "" {
		flags = append(flags, runflag.Source.Arg(t.Root))
	}
	hash, _ := state.Inputs{Image: t.Image, Inputs: s.Files, Variables: flags}.Hash() // cannot fail for strings
	return hash
}

// Status is what belongs into an object's status.
type Status struct {
	// Report is that of the last pass, with the runs that all passes have booked. Again is false.
	// State is set while a Job runs, too, unless the Job is just writing it. Runs may be empty
	// if nothing is due.
	Report
	// Conditions has Ready, Drifted and Fetched, for meta.SetStatusCondition. One that is missing stays as
	// it was.
	Conditions []metav1.Condition
	// Plan is the plan that waits for approval, or nil. It says nothing unless there is a Ready condition.
	Plan *result.Plan

	// secrets is that of the spec. otherSecrets is true if the state may have been made with others.
	secrets      []json.RawMessage
	otherSecrets bool
}

// Outputs is [Report.Outputs] without those that contain a value from a Secret of [Spec.VariablesFrom].
// Only today's values are known, so with such a Secret it returns nil until they are applied.
func (s Status) Outputs() map[string]json.RawMessage {
	if s.otherSecrets {
		return nil
	}
	values := s.Report.Outputs()
	maps.DeleteFunc(values, func(_ string, output json.RawMessage) bool {
		return slices.ContainsFunc(s.secrets, func(secret json.RawMessage) bool { return reveals(output, secret) })
	})
	return values
}

// hiding returns the status with what it takes to keep the secrets of a spec out of the outputs.
func (s Status) hiding(spec Spec) Status {
	fromSecret := slices.ContainsFunc(spec.VariablesFrom, func(v VariableSource) bool { return v.Secret != "" })
	s.secrets, s.otherSecrets = spec.secrets, fromSecret && s.State != nil && s.State.InputsHash != spec.inputsHash()
	return s
}

// Outputs returns the outputs that are not sensitive, or nil if the state could not be read.
func (r Report) Outputs() map[string]json.RawMessage {
	if r.State == nil {
		return nil
	}
	values := map[string]json.RawMessage{}
	for name, output := range r.State.Outputs {
		if !output.Sensitive {
			values[name], _ = json.Marshal(output.Value) // compact, so that it equals what a status holds
		}
	}
	return values
}

// passesAtOnce is enough to book, repair and start.
const passesAtOnce = 3

// Reconcile is [Launcher.Pass] with a [Schedule] to choose the operation. Call it whenever the
// object or one of its Jobs changes, and after Status.After. With an error, the status has a Ready
// condition that names it if it kept an apply or a destroy from starting.
func (l *Launcher) Reconcile(ctx context.Context, s Spec) (Status, error) {
	id := naming.Object{Kind: naming.KindOf(s.Owner.APIVersion, s.Owner.Kind), Namespace: s.Owner.Namespace, Name: s.Owner.Name, Cluster: s.Cluster}
	if s.Owner.UID == "" {
		return Status{}, fmt.Errorf("launch %s: the owner has no UID", id)
	}
	s, err := l.resolve(ctx, s)
	if err != nil {
		err = fmt.Errorf("launch %s: %w", id, err)
		return Status{Conditions: []metav1.Condition{newCondition(ConditionReady, metav1.ConditionFalse, ReasonNotCreated, err.Error())}}, err
	}
	p, err := l.passes(ctx, id, s)
	if err != nil {
		return Status{Report: p.report, Conditions: notStarted(p.seen, p.report, err)}.hiding(s), err
	}
	status := p.status(ctx).hiding(s)
	if len(s.VariablesFrom) > 0 || s.OutputsTo != "" {
		status.After = sooner(status.After, SourceInterval)
	}
	ready := slices.IndexFunc(status.Conditions, func(c metav1.Condition) bool { return c.Type == ConditionReady && c.Status == metav1.ConditionTrue })
	if s.OutputsTo != "" && ready >= 0 {
		if err := p.writeOutputs(ctx, s.OutputsTo); err != nil {
			status.Conditions[ready] = newCondition(ConditionReady, metav1.ConditionFalse, ReasonNoOutputs, fmt.Sprintf("Secret %s: %v", s.OutputsTo, err))
		}
	}
	return status, nil
}

// resolve completes a spec by what is not on the object.
func (l *Launcher) resolve(ctx context.Context, s Spec) (Spec, error) {
	s.Template.KeepApplied, s.Template.KeepRoot = true, true
	s = l.Clients.withVariables(ctx, s)
	if !s.Schedule.Deleting {
		return s, l.watchForOrphaning(ctx, s.Owner)
	}
	orphaned, missing, err := l.askWitness(ctx, s.Owner)
	if orphaned {
		s.Schedule.OnDelete = DeletionKeep
	}
	s.unwitnessed = missing
	return s, err
}

// passes makes passes until one has nothing more to do at once, and returns that one.
func (l *Launcher) passes(ctx context.Context, id naming.Object, s Spec) (*pass, error) {
	hash := s.inputsHash()
	var lacking error
	if len(s.lacking) > 0 && !s.Schedule.Deleting { // a destroy may have the variables that were applied
		s.Schedule.Paused, lacking = true, s.lacking[0]
	}
	var booked []Run
	newPass := func() *pass {
		p := l.newPass(id, s.Owner, s.Template, fixedFiles(s.Files))
		p.report.Booked, p.seen.Disowning = booked, !s.Schedule.OnDelete.destroysAtOnce()
		p.lacking, p.seen.deleting = s.lacking, s.Schedule.Deleting
		if s.unwitnessed {
			p.seen.unwitnessed = s.Owner.UID
		}
		p.schedule = func(o Observed) Next {
			next := s.Schedule.Next(o, hash)
			next.lacking = lacking
			return next
		}
		return p
	}
	if p := newPass(); l.watching() == nil && p.idle(ctx) { // with a watch, no pass needs a list for that
		p.leaveQueue()
		return p, nil
	}
	known := nothingLearnt()
	for n := 1; ; n++ {
		p, err := l.attempt(ctx, newPass, known)
		if err != nil || !p.report.Again || n == passesAtOnce {
			return p, err
		}
		booked = p.report.Booked
	}
}

func (p *pass) status(ctx context.Context) Status {
	if p.report.Again {
		p.report.Again, p.report.After = false, changedAfter
	}
	if p.report.Decision.Action == Follow && !p.view.showsNoState(ctx, p.id) {
		p.peek(ctx)
	}
	s := Status{Report: p.report, Conditions: conditions(p.seen, p.report.Decision)}
	if p.next.applied && p.seen.Desired.Op == naming.Fetch { // a fetch may keep failing
		s.Conditions = append(s.Conditions, readyOnceApplied(p.seen))
	}
	if r := p.next.Unapproved; r != nil {
		s.Plan = r.plan()
	}
	return s
}

// peek reads the state beside a running Job. That may be writing it, so a failure means nothing.
func (p *pass) peek(ctx context.Context) {
	if set, err := p.chunks().GatherByName(ctx, p.id); err == nil {
		p.report.State, _ = set.Read(false)
	}
}
