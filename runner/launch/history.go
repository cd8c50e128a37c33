package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// History has the last success of each operation but plan. It is kept in annotations of the state,
// because anyone may delete a finished Job. An apply removes the drift check and the fetch before it.
type History map[naming.Op]Success

// Success is what remains of a run that succeeded.
type Success struct {
	Job        string        `json:"job"`
	At         time.Time     `json:"at"`
	InputsHash string        `json:"inputsHash,omitempty"`
	Tick       string        `json:"tick,omitempty"`
	Scope      *naming.Scope `json:"scope,omitempty"`
	Drift      *result.Drift `json:"drift,omitempty"`
	Commit     string        `json:"commit,omitempty"`
}

func historyKey(op naming.Op) string { return "captf.io/last-" + string(op) }

// has reports whether the last success of d's operation was d.
func (h History) has(d Desired) bool {
	s, ok := h[d.Op]
	return ok && s.InputsHash == d.InputsHash && s.Tick == d.Tick && scopeMark(s.Scope) == scopeMark(d.Scope)
}

func (s Success) drifted() bool { return s.Drift != nil && s.Drift.Detected }

// historyOf leaves out what cannot be read, so that operation is due again. base may be nil.
func historyOf(base *corev1.Secret) History {
	if base == nil {
		return nil
	}
	h := History{}
	for _, op := range append(naming.Ops(), naming.Exec, naming.Fetch) {
		var s Success
		if json.Unmarshal([]byte(base.Annotations[historyKey(op)]), &s) == nil {
			h[op] = s
		}
	}
	return h
}

// appliedHash returns the inputs hash of the state after the run, empty if it stays as it is.
func (r Run) appliedHash() string {
	succeeded := r.verdict() == Succeeded
	unchanged := !succeeded && r.Outcome.Untouched || r.verdict() == Blocked || r.verdict() == PlanChanged
	switch {
	case unchanged && r.Op == naming.Apply:
		return r.baseHash // undoes markPartial
	case unchanged || !mutates(r.Op):
		return ""
	case succeeded && r.Op == naming.Apply && !r.Scope.Targeted():
		return r.InputsHash
	case succeeded && r.Op == naming.Restore && r.baseHash != "":
		return r.baseHash
	}
	return PartialInputs
}

// stateAnnotations returns what a finished run changes on the state. An empty value removes its key.
func (r Run) stateAnnotations() map[string]string {
	all := map[string]string{}
	if hash := r.appliedHash(); hash != "" {
		all[state.AnnotationInputsHash] = hash
	}
	if r.verdict() != Succeeded || r.Owner.UID == "" { // a run by hand must not displace the controller's tick
		return all
	}
	s := Success{Job: r.Name, At: r.FinishedAt.UTC(), InputsHash: r.InputsHash, Tick: r.Tick, Scope: r.Scope}
	if res := r.result(); res != nil {
		res, _ = result.Decode(result.Encode(res)) // one from a ConfigMap may not fit into an annotation
		s.Drift, s.Commit = res.Drift, res.Commit
	}
	text, _ := json.Marshal(s) // cannot fail for these types
	all[historyKey(r.Op)] = string(text)
	if r.Op == naming.Apply {
		all[historyKey(naming.Drift)], all[historyKey(naming.Fetch)] = "", ""
	}
	return all
}

// markPartial takes the inputs hash off the state before an apply: a Job that is deleted while it
// runs is never booked. It leaves a state alone that someone else may be writing.
func (p *pass) markPartial(ctx context.Context, o Order) error {
	if o.Desired.Op != naming.Apply || o.BaseHash == "" || p.seen.Lock.Verdict == lock.Foreign {
		return nil
	}
	return p.annotateState(ctx, map[string]string{state.AnnotationInputsHash: PartialInputs})
}

// base returns the first Secret of the state that was gathered last, or nil.
func (p *pass) base() *corev1.Secret {
	for i := range p.set.Found {
		if p.set.Found[i].Name == naming.StateSecret(naming.Suffix(p.id), 0) {
			return &p.set.Found[i]
		}
	}
	return nil
}

// annotateState writes over exactly the version that was gathered, or returns errMoved.
func (p *pass) annotateState(ctx context.Context, want map[string]string) error {
	base := p.base()
	if base == nil || p.set.CheckLabels() != nil { // no Job sees a mislabelled state
		return nil
	}
	maps.DeleteFunc(want, func(key, value string) bool { return base.Annotations[key] == value })
	if len(want) == 0 {
		return nil
	}
	written, err := p.Clients.Secrets.Patch(ctx, base.Name, types.MergePatchType, annotationPatch(base.ResourceVersion, want), metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("annotate secret %s: %w", base.Name, orMoved(err))
	}
	*base = *written
	return nil
}
