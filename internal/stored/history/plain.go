package history

import (
	"slices"
	"time"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// maxScope is how many entries of the lists Replace and Command are kept in [Plain.Scope].
const maxScope = 8

// Plain holds the extra fields of a standalone run, whose Job no launcher has created. For such a Job, each start of
// the runner is a run of its own.
type Plain struct {
	Pod    string `json:"pod"`
	PodUID string `json:"podUID"`
	// Scope is the run's scope, shortened: it has no targets, and only the first entries of each other list.
	Scope naming.Scope `json:"scope,omitzero"`
	// Reusable is true if the run had no --approve-once, so that its approval can be used again.
	Reusable bool `json:"reusable,omitempty"`
}

// NewPlain returns a standalone run that starts now. It leaves [Run.Job] empty, since a pod need not belong to a Job.
func NewPlain(uid string, op naming.Op, plain Plain, now time.Time) Run {
	scope := plain.Scope
	plain.Scope = naming.Scope{Destroy: scope.Destroy, Replace: shorten(scope.Replace), Command: shorten(scope.Command)}
	return Run{
		UID: uid, Op: op, Targeted: scope.Targeted(), Targets: digestTargets(scope), Replaces: len(scope.Replace) > 0, Plain: &plain,
		Started: now.UTC().Truncate(time.Second), Outcome: Running, // whole seconds, like the times of a Job
	}
}

func shorten(all []string) (some []string) {
	for _, text := range all[:min(len(all), maxScope)] {
		some = append(some, result.Cut(text, MaxText))
	}
	return some
}

// Name returns the name of the run's Job or, if it has no Job, the name of its pod.
func (r Run) Name() string {
	if r.Job == "" && r.Plain != nil {
		return r.Plain.Pod
	}
	return r.Job
}

// Ended returns r, a standalone run, as finished at now, with the outcome that its final result gives.
func (r Run) Ended(res *result.Result, now time.Time) Run {
	o := Outcome{Untouched: r.Untouched}
	o.Verdict, o.Reason, o.Message = Judge(res)
	if o.Reason == string(result.ReasonDeadline) {
		o.Message = DeadlineMessage(res.Error)
	}
	o.Unfinished = r.Op == naming.Apply && o.Verdict != succeeded && res.Changes != nil
	r.SetOutcome(o, res)
	r.Finished = now.UTC().Truncate(time.Second)
	return r
}

// RunsInPod reports whether r is a standalone run that is recorded as running. Only its pod can show whether it still
// is.
func (r Run) RunsInPod() bool { return r.Plain != nil && r.Outcome == Running }

// Pod is the status of a pod that was looked up by name. It is zero if no pod has that name.
type Pod struct {
	UID   string
	Ended bool
}

// WithPods returns the history with the outcome Interrupted for each standalone run that has died without recording its
// end. pods has the pods that the caller has looked up, by name. h may be a digest from [DecodeDigest].
func (h History) WithPods(pods map[string]Pod) History {
	h.Runs = slices.Clone(h.Runs)
	for i := range h.Runs {
		r := &h.Runs[i]
		if !r.RunsInPod() {
			continue
		}
		pod, wasRead := pods[r.Plain.Pod]
		switch {
		case slices.ContainsFunc(h.Runs[i+1:], r.sharesPod):
			r.interrupt(string(result.ReasonKilled), "the runner was started again in pod "+r.Plain.Pod)
		case !wasRead:
		case pod.UID != r.Plain.PodUID:
			r.interrupt("pod-lost", "pod "+r.Plain.Pod+" is gone")
		case pod.Ended:
			r.interrupt(string(result.ReasonKilled), "pod "+r.Plain.Pod+" has ended, and its runner has not recorded how")
		}
	}
	return h
}

func (r Run) sharesPod(other Run) bool {
	return other.Plain != nil && other.Plain.PodUID == r.Plain.PodUID
}

// interrupt marks the run as interrupted. An apply is also marked as unfinished, because nothing shows whether it had
// begun its changes.
func (r *Run) interrupt(reason, message string) {
	r.SetOutcome(Outcome{Verdict: interrupted, Reason: reason, Message: message, Unfinished: r.Op == naming.Apply}, nil)
}
