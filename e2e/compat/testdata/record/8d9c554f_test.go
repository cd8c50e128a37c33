package compat

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// fatalAction kills the runtime, which is the parent of its provider.
const fatalAction = `
action "local_command" "migrate" {
  config {
    command   = "sh"
    arguments = ["-c", "sleep 5; kill -9 $(cut -d' ' -f4 /proc/$PPID/stat)"]
  }
}
resource "terraform_data" "schema" {
  lifecycle {
    action_trigger {
      events  = [after_create]
      actions = [action.local_command.migrate]
    }
  }
}
`

// TestAsked leaves two stacks whose runtime was killed in an action. "plain" has three runs of plain Jobs, and an update
// that was cut off. The Workspace "asked" has a create that was cut off, and an untaken answer about the action.
// It needs root, for the pods' namespaces.
func TestAsked(t *testing.T) {
	mirror := t.TempDir()
	check(t, exec.Command("cp", "-rL", tools.Mirror(t)+"/.", tools.Providers(t)+"/.", mirror).Run())
	f := newFleet(newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=terraform", "CAPTF_PROVIDERS="+mirror), kubetest.Shared(t))
	f.grantRunnerRules()
	f.write("root/backend.tf", "terraform {\n  backend \"kubernetes\" {}\n}\n")
	f.write("root/main.tf", fmt.Sprintf(page, f.path("page"), "one", "0s"))
	f.runInPod(0, "plain-first", "apply")
	f.write("root/main.tf", fmt.Sprintf(page, f.path("page"), "two", "60s")+fatalAction)
	f.runInPod(0, "plain-second", "drift")
	f.runInPod(result.ExitFailed, "plain-third", "apply")

	f.write("first/main.tf", fmt.Sprintf(page, f.path("other"), "one", "60s")+fatalAction)
	controller := f.startController()
	w := decode[unstructured.Unstructured](t, []byte(`{"apiVersion": "example.captf.io/v1alpha1", "kind": "Workspace", "metadata": {"name": "asked"}, "spec": {"image": "first"}}`))
	_, err := f.workspaces.Create(t.Context(), &w, metav1.CreateOptions{})
	check(t, err)
	f.runJob(result.ExitFailed)
	var answers []string
	f.await("the questions", func() bool {
		stored, err := f.workspaces.Get(t.Context(), "asked", metav1.GetOptions{})
		check(t, err)
		questions, _, _ := unstructured.NestedSlice(stored.Object, "status", "questions")
		for _, q := range questions {
			answers = append(answers, fmt.Sprintf(`{"question": %q, "dismiss": true}`, q.(map[string]any)["id"]))
		}
		return len(answers) > 0
	})
	controller.Kill()
	f.patch("asked", `{"answers": [`+strings.Join(answers, ",")+`]}`)

	f.ask("captf history plain -n fleet -o json", "captf state pull plain -n fleet")
	f.dump("fleet")
	list, err := f.workspaces.List(t.Context(), metav1.ListOptions{})
	check(t, err)
	f.write("workspaces.json", encode(t, list.Items))
	f.pack("asked.tar.gz", "objects.json", "workspaces.json", "root")
}
