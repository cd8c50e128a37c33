package history

import (
	"slices"
	"time"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// maxScope is how many entries are kept of each list in a scope.
const maxScope = 8

// Plain is what a run keeps if no launcher has created its Job. Each start of the runner is a run of its own then.
type Plain struct {
	Pod    string `json:"pod"`
	PodUID string `json:"podUID"`
	// Scope has no targets, and only the start of a long list.
	Scope naming.Scope `json:"scope,omitzero"`
	// Reusable is true if the run's approval may be given again, as it may without --approve-once.
	Reusable bool `json:"reusable,omitempty"`
}

// NewPlain returns a run that starts now. Its Job is empty, since a pod need not have one.
func NewPlain(uid string, op naming.Op, plain Plain, now time.Time) Run {
	scope := plain.Scope
	plain.Scope = naming.Scope{Destroy: scope.Destroy, Replace: shorten(scope.Replace), Command: shorten(scope.Command)}
	return Run{
		UID: uid, Op: op, Targeted: scope.Targeted(), Targets: digestTargets(scope), Plain: &plain,
		Started: now.UTC().Truncate(time.Second), Outcome: Running, // a Job's time has no fraction either
	}
}

func shorten(all []string) (some []string) {
	for _, text := range all[:min(len(all), maxScope)] {
		some = append(some, result.Cut(text, MaxText))
	}
	return some
}

// Name returns that of the run's Job, or else that of its pod.
func (r Run) Name() string {
	if r.Job == "" && r.Plain != nil {
		return r.Plain.Pod
	}
	return r.Job
}

// Ended returns a plain run with the outcome of its final result.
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

// RunsInPod reports whether only its pod can tell if a run is still running.
func (r Run) RunsInPod() bool { return r.Plain != nil && r.Outcome == Running }

// Pod is what has become of the pod with some name. It is zero if there is none.
type Pod struct {
	UID   string
	Ended bool
}

// WithPods returns the history in which each plain run that has died without recording its end is interrupted. pods has
// those that were read, by name. The history may be a digest.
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

// interrupt assumes that an apply has begun its changes, because nothing shows how far it got.
func (r *Run) interrupt(reason, message string) {
	r.SetOutcome(Outcome{Verdict: interrupted, Reason: reason, Message: message, Unfinished: r.Op == naming.Apply}, nil)
}
