//go:build matrix

package review

import (
	"bytes"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestMain(m *testing.M) { harness.Main(m) }

func with(t *testing.T, f *harness.Fixture, root string) *harness.Fixture {
	f.Mirror = tools.Providers(t)
	f.Write(t, "terraform.tfvars.json", "{}")
	f.Write(t, "main.tf", root)
	return f
}

func eachRelease(t *testing.T, releases []tools.Release, root string, test func(*testing.T, *harness.Fixture)) {
	for _, release := range releases {
		t.Run(release.String(), func(t *testing.T) { test(t, with(t, harness.New(t, release.Runtime, harness.NewLocal), root)) })
	}
}

func wantText(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, text := range want {
		if !strings.Contains(got, text) {
			t.Errorf("no %q in\n%s", text, got)
		}
	}
}

const sized = `
variable "size" { default = "small" }
variable "generation" { default = "one" }
variable "password" {
  default   = "hunter2-hunter2"
  sensitive = true
}
resource "terraform_data" "disk" { input = var.size }
resource "terraform_data" "vm" {
  input            = var.password # comes back unmarked, as its output
  triggers_replace = var.generation
}
`

func TestLocalDiff(t *testing.T) {
	eachRelease(t, tools.Releases(t), sized, func(t *testing.T, f *harness.Fixture) {
		f.Must(t, 0, "apply")
		change := []string{"--var", "size=large", "--var", "generation=two"}
		planned := f.Must(t, 0, "plan", change...)
		if planned.Steps() != "init plan show-json" || planned.Result.Runtime.Version == "" {
			t.Errorf("want no further command, and the version\n%s", planned)
		}
		for _, o := range []harness.Outcome{planned, f.Must(t, result.ExitPerson, "apply", append(change, "--guard-deletes")...)} {
			wantText(t, o.Stdout, `"small" -> "large"`, "# terraform_data.vm must be replaced")
			if all := o.String(); strings.Contains(all, "hunter2") || strings.Contains(all, "Saved the plan") || strings.Contains(all, "\x1b") {
				t.Errorf("it shows too much\n%s", o)
			}
		}
		approved := []string{"--expect-plan", planned.Result.Plan.Hash}
		void := func(flags ...string) string {
			return f.Must(t, result.ExitPerson, "apply", slices.Concat(approved, flags)...).Result.Error.Tail
		}
		wantText(t, void("--var", "size=huge"), "terraform_data.disk: update with other values", "terraform_data.vm: replace is no longer planned")
		wantText(t, void(append(change, "--plan-key-file", f.PlanKey(t))...), "another key")
	})
}

func TestPlanThatIsNeverStable(t *testing.T) {
	f := with(t, harness.New(t, tools.Runtimes(t)[0], harness.NewLocal), `resource "terraform_data" "a" { input = formatdate("mm:ss", plantimestamp()) }`)
	hash := f.Must(t, 0, "plan").Result.Plan.Hash
	time.Sleep(time.Second)
	wantText(t, f.Must(t, result.ExitPerson, "apply", "--expect-plan", hash).Result.Error.Tail, "main.tf calls plantimestamp()")
}

// A plan is read from text, an apply from JSON. They have to report the same.
func TestErrorsOfAReadablePlan(t *testing.T) {
	eachRelease(t, tools.Releases(t), "", func(t *testing.T, f *harness.Fixture) {
		f.Env = append(f.Env, "KUBERNETES_SERVICE_HOST=127.0.0.1") // outside a pod, a local run shows the values
		for _, root := range []string{
			`resource "terraform_data" "a" { input = var.misspelt }`,
			"locals { a = { b = \"private-value\" } }\noutput \"a\" { value = local.a.b + 1 }",
			"data \"local_file\" \"a\" {\n  for_each = toset([\"x, y\"])\n  filename = \"missing\"\n}",
		} {
			f.Write(t, "main.tf", root)
			plan := f.Must(t, 1, "plan")
			got, want := plan.Result.Error, f.Must(t, 1, "apply").Result.Error
			if got.Reason != want.Reason || !slices.Equal(got.Resources, want.Resources) || !slices.Equal(strings.Fields(got.Tail), strings.Fields(want.Tail)) {
				t.Errorf("plan: %+v\napply: %+v", got, want)
			}
			if strings.Contains(plan.String(), "private-value") {
				t.Errorf("it shows a value\n%s", plan)
			}
		}
	})
}

func TestDiffInACluster(t *testing.T) {
	harness.OnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		namespace := k.Object.Namespace
		access := k.Server.Kubeconfig(t, namespace, []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}})
		with(t, f, fmt.Sprintf(`
provider "kubernetes" {
  config_path        = %q
  ignore_annotations = ["ignored"]
}
variable "size" { default = "small" }
resource "kubernetes_config_map_v1" "a" {
  metadata {
    namespace = %q
    name      = "a"
  }
  data = { size = var.size }
}`, access, namespace)).Must(t, 0, "apply")
		job := func(name, size string, flags ...string) []string {
			return append(flags, "--job-name", name, "--job-uid", harness.JobUID, "--plan-key-file", f.PlanKey(t), "--var", "size="+size)
		}
		o := f.Must(t, 0, "plan", job("first", "large")...)
		if strings.Contains(o.String(), "large") || k.Read(t, o.Result.Plan.Review).OwnerReferences[0].UID != harness.JobUID {
			t.Errorf("want the diff only in a Secret of the Job\n%s", o)
		}
		show := func(flags ...string) string {
			args := append([]string{"plan", "show", "tc/" + k.Object.Name, "-n", namespace, "--kubeconfig", k.Kubeconfig}, flags...)
			out, err := exec.Command(tools.Build(t, "./cmd/captf"), args...).CombinedOutput()
			return fmt.Sprint(string(out), err)
		}
		hash := o.Result.Plan.Hash
		wantText(t, show(), `"small" -> "large"`, hash)
		o = f.Must(t, result.ExitPerson, "apply", job("second", "huge", "--expect-plan", hash)...)
		wantText(t, o.Result.Error.Tail, "kubernetes_config_map_v1.a: update with other values")
		wantText(t, show("-o", "markdown"), "```diff\n", "### Plan of", `"small" -> "huge"`)
		wantText(t, show("-o", "json", "--hash", hash), `\"small\" -> \"large\"`)
		wantText(t, show("--hash", "p2:00"), "no such plan", "exit status 1")

		maps, ignored := k.Server.Clientset().CoreV1().ConfigMaps(namespace), `{"metadata": {"annotations": {"ignored": "x"}}}`
		if _, err := maps.Patch(t.Context(), "a", types.MergePatchType, []byte(ignored), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		harness.WantChanges(t, f.Must(t, 0, "apply", job("third", "large", "--expect-plan", hash)...), result.Changes{Change: 1})
	})
}

func TestLongDiffIsCut(t *testing.T) {
	f, k := harness.ClusterFixture(t, tools.Runtimes(t)[0])
	with(t, f, `resource "terraform_data" "a" { input = [for i in range(1000) : format("%02000d", i)] }`)
	o := f.Must(t, 0, "plan", "--job-name", "j", "--job-uid", harness.JobUID, "--plan-key-file", f.PlanKey(t))
	if diff := k.Read(t, o.Result.Plan.Review).Data["diff"]; !bytes.Contains(diff[500<<10:], []byte("The diff is cut")) {
		t.Errorf("a diff of %d bytes has no notice", len(diff))
	}
}

func TestCounts(t *testing.T) {
	const action = `
action "local_command" "x" {
  config { command = "true" }
}
resource "terraform_data" "t" {
  lifecycle {
    action_trigger {
      events  = [after_create]
      actions = [action.local_command.x]
    }
  }
}`
	const changed = `
resource "terraform_data" "to" {}
moved {
  from = terraform_data.from
  to   = terraform_data.to
}
removed {
  from = terraform_data.forgotten
  lifecycle { destroy = false }
}
output "new" { value = 1 }
`
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for _, guard := range []string{"--guard-deletes=false", "--guard-deletes"} {
			f := with(t, harness.New(t, runtime, harness.NewLocal), "resource \"terraform_data\" \"from\" {}\nresource \"terraform_data\" \"forgotten\" {}")
			f.Must(t, 0, "apply")
			f.Write(t, "main.tf", changed)
			for _, name := range []string{"a", "b", "c"} {
				f.Write(t, name+".tf", "check \""+name+"\" {\n  assert {\n    condition = terraform_data.to.id == \"\"\n    error_message = \"No.\"\n  }\n}")
			}
			want := result.Changes{Move: 1, Forget: 1, OutputChanges: 1}
			if runtime.Name == "terraform" {
				f.Write(t, "action.tf", action)
				want.Add, want.Actions = 1, 1
			}
			if o := f.Must(t, 0, "plan"); o.Result.FailedChecks != 3 || o.Result.Plan.Actions != want.Actions {
				t.Errorf("want 3 failed checks and %d actions\n%s", want.Actions, o)
			}
			o := f.Must(t, 0, "apply", guard)
			if *o.Result.Changes != want || strings.Contains(o.Stdout, `"@level"`) {
				t.Errorf("want %+v, and no JSON\n%s", want, o)
			}
			wantText(t, o.Stdout, "1 moved, 1 forgotten, 1 output changed", "3 checks failed")
		}
	})
}
