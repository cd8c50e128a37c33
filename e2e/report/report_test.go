//go:build integration

package report

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestEvents(t *testing.T) {
	f, k := harness.ClusterFixture(t, tools.Runtimes(t)[0])
	about := &corev1.ConfigMap{Name: "the-object"}
	client := k.Server.Clientset().CoreV1()
	about, err := client.ConfigMaps(k.Object.Namespace).Create(t.Context(), about, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	object := fmt.Sprintf("v1/ConfigMap/%s/%s/%s", about.Namespace, about.Name, about.UID)
	f.Must(t, 0, "apply", "--event-object", object, "--job-name", "captf-c-x-apply-a1-abcdef")
	f.Write(t, "fail_override.tf", harness.FailingSecond)
	f.Variables(t, map[string]string{"content": `"two"`, "second": "false"})
	f.Must(t, 0, "apply", "--event-object", object)
	f.Variables(t, nil)
	f.Must(t, 1, "apply", "--event-object", object)

	list, err := client.Events(k.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	count := map[string]int{}
	for _, e := range list.Items {
		count[e.Type+" "+e.Reason]++
		if e.InvolvedObject.UID != about.UID || e.Source.Component != "captf-runner" {
			t.Errorf("event about %+v from %+v", e.InvolvedObject, e.Source)
		}
		if strings.Contains(e.Message, "hunter2-hunter2") {
			t.Errorf("a secret in the event %q", e.Message)
		}
	}
	for reason, want := range map[string]int{
		"Normal RunStarted": 3, "Normal StepStarted": 6, "Normal StepSucceeded": 5, "Warning StepFailed": 1,
		"Normal RunFinished": 2, "Warning RunFinished": 1,
	} {
		if count[reason] != want {
			t.Errorf("%d events %s, want %d (all: %v)", count[reason], reason, want, count)
		}
	}
}

// An event that cannot be sent must not fail a run.
func TestEventsThatCannotBeSent(t *testing.T) {
	f, k := harness.ClusterFixture(t, tools.Runtimes(t)[0])
	o := f.Must(t, 0, "refresh", "--event-object", "v1/ConfigMap/"+k.Object.Namespace+"-other/x/uid")
	if o.Result.Error != nil {
		t.Errorf("error = %+v", o.Result.Error)
	}
}

const manyFailing = manyFiles + `  fail  = "create"
}`

// A result that does not fit must be kept in full in a ConfigMap, which the short result names.
func TestOverflow(t *testing.T) {
	f, k := harness.ClusterFixture(t, tools.Runtimes(t)[0])
	f.Write(t, "main.tf", manyFailing)
	o := f.Must(t, 1, "apply", "--job-name", "the-job", "--job-uid", harness.JobUID)
	if len(o.Raw) > result.MaxSize || o.Result.Document != "the-job-result" {
		t.Fatalf("%d bytes, document %q\n%s", len(o.Raw), o.Result.Document, o)
	}
	cm, err := k.Server.Clientset().CoreV1().ConfigMaps(k.Object.Namespace).Get(t.Context(), o.Result.Document, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if len(cm.OwnerReferences) != 1 || cm.OwnerReferences[0].Name != "the-job" {
		t.Errorf("owners = %+v, want the Job", cm.OwnerReferences)
	}
	whole, err := result.Decode([]byte(cm.Data["result.json"]))
	if err != nil {
		t.Fatal(err)
	}
	if len(whole.Error.Resources) <= len(o.Result.Error.Resources) {
		t.Errorf("the whole result names %d resources, the short one %d", len(whole.Error.Resources), len(o.Result.Error.Resources))
	}
	// A second pod of the Job must store its own next to it.
	if again := f.Must(t, 1, "apply", "--job-name", "the-job", "--job-uid", harness.JobUID); !strings.HasPrefix(again.Result.Document, "the-job-result-") {
		t.Errorf("the document of a second pod is %q", again.Result.Document)
	}
	// A stream must get only one document.
	o = f.Run(t, "apply", "--job-name", "other-job", "--job-uid", harness.JobUID, "--result", "/dev/stdout")
	if strings.Count(o.Stdout, `{"version":1,`) != 1 || !strings.Contains(o.Stdout, `"document":"other-job-result"`) {
		t.Errorf("the stream got another result\n%s", o)
	}
	// Without the Job's UID, nothing would ever delete the ConfigMap.
	if o := f.Must(t, 1, "apply", "--job-name", "the-job"); o.Result.Document != "" {
		t.Errorf("a document without an owner: %q", o.Result.Document)
	}
}

// A run that is told to stop must leave its result in a ConfigMap, too: a Job's deadline deletes
// the pod, and the termination message with it.
func TestResultOfStoppedRun(t *testing.T) {
	f, k := harness.ClusterFixture(t, tools.Runtimes(t)[0])
	f.Slow(t, "1s", true)
	l := f.Start(t, "apply", "--job-name", "the-job", "--job-uid", harness.JobUID)
	l.Says(t, harness.CreatingFirst)
	l.Signal(t, syscall.SIGTERM)
	o := l.Finish(t)
	harness.WantInterrupted(t, o, "apply")
	cm, err := k.Server.Clientset().CoreV1().ConfigMaps(k.Object.Namespace).Get(t.Context(), "the-job-result", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	whole, err := result.Decode([]byte(cm.Data["result.json"]))
	if err != nil || whole.Partial {
		t.Fatalf("the result in the ConfigMap: %v, %+v", err, whole)
	}
	whole.Document = o.Result.Document
	if diff := cmp.Diff(o.Result, whole); diff != "" || whole.Document != cm.Name {
		t.Errorf("the result in the ConfigMap is another one, or the short one does not name it (-short +whole)\n%s", diff)
	}
}
