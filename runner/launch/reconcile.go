package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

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
}

func (s Spec) inputsHash() string {
	t := s.Template
	flags := slices.Concat(t.VarFiles, t.Vars)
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
	// Conditions has Ready and Drifted, for meta.SetStatusCondition. One that is missing stays as
	// it was.
	Conditions []metav1.Condition
	// Plan is the plan that waits for approval, or nil.
	Plan *result.Plan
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
	hash := s.inputsHash()
	s.Template.KeepApplied, s.Template.KeepRoot = true, true
	var booked []Run
	newPass := func() *pass {
		p := l.newPass(id, s.Owner, s.Template, fixedFiles(s.Files))
		p.report.Booked = booked
		p.schedule = func(o Observed) Next { return s.Schedule.Next(o, hash) }
		return p
	}
	if p := newPass(); l.watching() == nil && p.idle(ctx) { // with a watch, no pass needs a list for that
		p.leaveQueue()
		return p.status(ctx), nil
	}
	known := nothingLearnt()
	for n := 1; ; n++ {
		p, err := l.attempt(ctx, newPass, known)
		if err != nil {
			return Status{Report: p.report, Conditions: notStarted(p.seen, p.report, err)}, err
		}
		if !p.report.Again || n == passesAtOnce {
			return p.status(ctx), nil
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
