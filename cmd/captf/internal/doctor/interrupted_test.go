package doctor

import (
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Only a controller retries an interrupted Job. The pod is usually gone, so the advice must not
// point to its log.
func TestInterruptedJob(t *testing.T) {
	s := Observed{Name: "tm/worker-0", Captf: "captf", Kubectl: "kubectl --context=c", Object: naming.Object{Kind: naming.Machine, Namespace: "n", Name: "worker-0"}}
	const launchIt, attach, events = "captf launch apply tm/worker-0 -n n --image IMAGE -f ROOT", "captf launch attach -n n the-job", "kubectl --context=c get events -n n"
	res := &result.Result{Version: result.Version, Op: "apply"}
	for name, tt := range map[string]struct {
		op         naming.Op
		owner      types.UID
		outcome    launch.Outcome
		text, next string
	}{
		"by hand":       {naming.Apply, "", launch.Outcome{Result: res}, "launch it again", launchIt + " OTHER_FLAGS"},
		"by controller": {naming.Apply, "uid-1", launch.Outcome{Result: res}, "it will be retried", attach},
		"not begun":     {naming.Apply, "", launch.Outcome{Untouched: true}, "it had not started: find out what stopped it, then launch it again", "look first: " + events},
		"a restore":     {naming.Restore, "", launch.Outcome{Result: res}, "launch it again", "captf launch restore tm/worker-0 -n n --image IMAGE -f ROOT --backup NAME"},
	} {
		tt.outcome.Verdict = launch.Interrupted
		run := launch.Run{Name: "the-job", Job: naming.Job{Op: tt.op}, Finished: true, Outcome: &tt.outcome, Owner: corev1.ObjectReference{UID: tt.owner}}
		if f := s.ended(run); !strings.Contains(f.Text, tt.text) || !strings.HasPrefix(f.Next, tt.next) {
			t.Errorf("%s: %q, next %q; want %q, next %q", name, f.Text, f.Next, tt.text, tt.next)
		}
	}
}

// A state that only existed in the directory of an ended pod is in no rescue set. The doctor names
// the command that shows what was in it.
func TestLostState(t *testing.T) {
	s := Observed{Name: "tm/worker-0", Captf: "captf", Object: naming.Object{Kind: naming.Machine, Namespace: "n", Name: "worker-0"}}
	document, err := json.Marshal(result.Result{
		Version: result.Version, Op: "apply",
		Error: &result.Error{Kind: result.KindStep, Reason: result.ReasonStateWrite, Step: "apply", Tail: "forbidden"},
		State: &result.State{Saved: result.SavedLost, Where: "/captf/work/x.tfstate"},
	})
	if err != nil {
		t.Fatal(err)
	}
	//lint:ignore SA1019 captf must judge by the launcher's own rule
	outcome := launch.Conclude(launch.Evidence{Document: document, Pod: "the-pod", PodThere: true, Source: launch.SourcePod})
	f := s.ended(launch.Run{Name: "the-job", Finished: true, Outcome: &outcome})
	if f.Level != Problem || !strings.Contains(f.Text, "x.tfstate (deleted with the pod, unless it is on a volume): forbidden") || f.Next != "captf launch attach -n n the-job" {
		t.Errorf("%s %q, next %q", f.Level, f.Text, f.Next)
	}
}

func TestTargetedRunIsRepeatedAsSuch(t *testing.T) {
	r := launch.Run{Job: naming.Job{Op: naming.Destroy}, Outcome: &launch.Outcome{}, Scope: &naming.Scope{Targets: []string{"a.b[0]"}}}
	if f := (Observed{}).interrupted(r, launch.Outcome{}, ""); !strings.Contains(f.Next, "-f ROOT --target 'a.b[0]'") {
		t.Errorf("the next command is %s", f.Next)
	}
}

func TestApplyWithoutItsJobGetsPlaceholders(t *testing.T) {
	apply := history.Run{UID: "1", Job: "gone", Op: naming.Apply, Outcome: "Interrupted", Unfinished: true, Targeted: true, Approved: "p3:1", Who: "ann", Commit: "abc"}
	s := Observed{Name: "prod", Captf: "captf", Object: naming.Object{Namespace: "n"}, Summary: history.Summarize([]history.Run{apply}, nil)}
	f, _ := s.Incident()
	if f.Next != "captf launch apply prod -n n --image IMAGE -f ROOT --target ADDRESS --approve p3:1 OTHER_FLAGS" || !strings.Contains(f.Text, "ann launched at commit abc") {
		t.Errorf("got %+v", f)
	}
	s.Runs = []launch.Run{{Name: "retry"}}
	if f, found := s.Incident(); found {
		t.Errorf("while a Job runs, the advice is %+v", f)
	}
}
