//go:build integration

package report

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// Each run of a Job stores a list of what it is going to change, next to that of an earlier pod of
// the Job. A run that changes nothing stores none.
func TestChangeListInCluster(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, k := harness.ClusterFixture(t, runtime)
		flags := []string{"--job-name", "the-job", "--job-uid", harness.JobUID}
		f.Slow(t, "1s", true)
		f.Must(t, 0, "refresh", flags...)
		f.Must(t, 0, "apply", flags...)
		f.Must(t, 0, "apply", flags...)
		f.Must(t, 0, "destroy", flags...)
		want := map[string]string{
			"the-job-changes":  "create probe_file.first, create probe_file.second[0]",
			"the-job-changes-": "delete probe_file.first, delete probe_file.second[0]",
		}
		if diff := cmp.Diff(want, changeLists(t, k)); diff != "" {
			t.Errorf("lists of changes (-want +got):\n%s", diff)
		}
	})
}

// changeLists returns the lists in ConfigMaps, by name without the part that the server generates.
func changeLists(t *testing.T, k *harness.Kubernetes) map[string]string {
	t.Helper()
	maps, err := k.Server.Clientset().CoreV1().ConfigMaps(k.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	lists := map[string]string{}
	for _, cm := range maps.Items {
		text, ok := cm.Data["changes.json"]
		if !ok {
			continue
		}
		lists[writtenName(cm)] = changesIn(t, text)
		if len(cm.OwnerReferences) != 1 || cm.OwnerReferences[0].UID != harness.JobUID {
			t.Errorf("owners of %s: %+v, want the Job", cm.Name, cm.OwnerReferences)
		}
	}
	return lists
}

func writtenName(cm corev1.ConfigMap) string {
	if cm.GenerateName != "" {
		return cm.GenerateName
	}
	return cm.Name
}

func changesIn(t *testing.T, text string) string {
	t.Helper()
	var list result.ChangeList
	if err := json.Unmarshal([]byte(text), &list); err != nil {
		t.Fatal(err)
	}
	var changes []string
	for _, c := range list.Resources {
		changes = append(changes, c.Action+" "+c.Address)
	}
	return strings.Join(changes, ", ")
}

// manyFiles has more resources than a result names. Its last block is left open for more arguments.
const manyFiles = `terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" { type = string }
resource "probe_file" "this_one_has_quite_a_long_name" {
  count = 120
  path  = "${var.files}/${count.index}"
`

const manyAndSlow = manyFiles + `}
resource "probe_file" "first" {
  path    = "${var.files}/first"
  content = length(probe_file.this_one_has_quite_a_long_name)
  delay   = "1s"
}`

// A local run that is killed leaves the list next to its result. One that succeeds leaves nothing there.
func TestChangeListOfLocalRun(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Write(t, "main.tf", manyAndSlow)
		reached, open := f.Hold(t, "before-create-first")
		l := f.Start(t, "apply")
		reached(l) // a provider does not cancel a call that reaches it after the stop
		l.Await(t, "the result names the list", func() bool {
			res := l.Partial()
			return res != nil && res.Unsaved != nil && res.Unsaved.Count == 121 && res.Unsaved.Planned != ""
		})
		if err := l.Cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		<-l.Ended
		harness.Until(t, "its child has ended", func() bool { return len(harness.ProcessesIn(f.Dir)) == 0 })
		o := l.Outcome(t)
		if text := fileText(t, f, o.Result.Unsaved.Planned); strings.Count(changesIn(t, text), "create probe_file.") != 121 {
			t.Errorf("the list is %s", text)
		}
		results := filepath.Dir(o.Result.Unsaved.Planned)
		if err := os.RemoveAll(results); err != nil {
			t.Fatal(err)
		}
		open()
		harness.RecoverAsTold(t, f.Must(t, result.ExitPerson, "apply").Stderr, "--dismiss", "probe_file.first")
		f.Must(t, 0, "apply")
		if left, err := os.ReadDir(results); err != nil || len(left) != 0 {
			t.Errorf("%s has %v, %v", results, left, err)
		}
	})
}

func fileText(t *testing.T, f *harness.Fixture, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
