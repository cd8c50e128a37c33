package launch

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/launch/internal/vars"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// annotationOutputsHeld is on a state whose outputs a drift check may have changed, and names the Job of that check or
// of a restore. A check saves what it has read, and the readers of [Spec.OutputsTo] would destroy whatever an output has lost.
const annotationOutputsHeld = "captf.io/outputs-held"

// outputsHold returns the value of annotationOutputsHeld after a finished run, and false if that stays as it is.
func (r Run) outputsHold() (value string, changes bool) {
	res := r.result()
	sawEverything := r.verdict() == Succeeded && !r.Scope.Targeted()
	foundNoDrift := res != nil && res.Drift != nil && !res.Drift.Detected
	switch r.Op {
	case naming.Apply, naming.Refresh:
		return "", sawEverything
	case naming.Drift:
		if foundNoDrift { // without its save, the state may still have the outputs of an earlier check
			return "", sawEverything && !res.Drift.SaveSkipped && !res.Drift.SaveRefused
		}
		return r.Name, !r.Outcome.Untouched
	case naming.Restore: // the copy may be from after a check, and does not have its hold
		return r.Name, !r.Outcome.Untouched
	}
	return "", false
}

// publishOutputs writes the Secret of OutputsTo if the object is Ready, and adds to the conditions what has kept it from that.
func (p *pass) publishOutputs(ctx context.Context, status Status) {
	secret := p.spec.OutputsTo
	if secret == "" {
		return
	}
	held := p.seen.State.outputsHeld
	drifted := meta.FindStatusCondition(status.Conditions, ConditionDrifted)
	if held && drifted != nil {
		message := "Secret " + secret + " keeps its values until an apply, a refresh or a check without drift has brought the state up to date"
		*drifted = newCondition(ConditionDrifted, drifted.Status, drifted.Reason, drifted.Message+"; "+message)
	}
	ready := meta.FindStatusCondition(status.Conditions, ConditionReady)
	if ready == nil || ready.Status != metav1.ConditionTrue {
		return
	}
	if err := p.spec.writeOutputs(ctx, p.Clients, p.seen, vars.Outputs{Plain: status.Outputs(), KeepExisting: held}); err != nil {
		*ready = newCondition(ConditionReady, metav1.ConditionFalse, ReasonNoOutputs, fmt.Sprintf("Secret %s: %v", secret, err))
	}
}

// writeOutputs makes the Secret of OutputsTo hold the outputs of the state. out says how.
func (s Spec) writeOutputs(ctx context.Context, c Clients, o Observed, out vars.Outputs) error {
	if o.State.Encrypted || o.State.Summary == nil {
		return errors.New("the state is encrypted or cannot be read")
	}
	out.Secret = s.OutputsTo
	out.Of = o.Object
	out.Owners = []metav1.OwnerReference{plainOwner(s.Owner)}
	out.Values = maps.Clone(o.State.Summary.Outputs)
	if o.State.elsewhere() {
		if out.Values == nil {
			return errors.New("the last Job has left no copy of the outputs of its root's own backend: its log says why")
		}
		maps.DeleteFunc(out.Values, func(_ string, v state.Output) bool { return v.Sensitive }) // the copy lacks their values
	}
	return c.vars().WriteOutputs(ctx, out)
}
