//go:build matrix

package recovery

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// shippedFlags are those that decide how the Job of deploy/examples/apply.yaml recovers. --stack works only in a pod.
var shippedFlags = []string{"--checkpoint", "--keep-asking"}

// The second day of a seeded root has a create with a provisioner, an update, a delete, and for Terraform an action.
// This is TestRetriedJobEndsAsTheUndisturbedOneOrAsks of package runner with the real parts. It avoids that test's
// exceptions: a kill waits for the records, and the update that fails late is that of a Deployment, which has a status.
func TestRetriedJobOnRealRuntimes(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for seed, fails := range []string{"nothing", "create", "provisioner", "rollout", "action"} {
			if fails == "action" && runtime.Name != "terraform" {
				continue
			}
			t.Run(fails, func(t *testing.T) {
				t.Parallel()
				disturbAtEachEvent(t, runtime, uint64(seed), fails)
			})
		}
	})
}

// event matches the start of each line that says that a change, a provisioner or an action has begun or ended.
var event = regexp.MustCompile(`(?m)^\S+( \(\d\))?: (Creating|Modifying|Destroying|\w+ complete|\w+ errored|Provisioning with|Action started)`)

func disturbAtEachEvent(t *testing.T, runtime tools.Runtime, seed uint64, fails string) {
	undisturbed := newSecondDay(t, runtime, seed, fails)
	o := undisturbed.Must(t, map[bool]int{true: result.ExitDone, false: result.ExitFailed}[fails == "nothing"], "apply", shippedFlags...)
	want := undisturbed.objects(t)
	events := event.FindAllString(o.Stdout, -1)
	if len(events) < 4 {
		t.Fatalf("the events are %q\n%s", events, o)
	}
	for _, text := range events {
		for how, disturb := range map[string]func(*testing.T, *harness.Live){"killed": killAtRest, "evicted": evict} {
			t.Run(how+" at "+text, func(t *testing.T) {
				s := newSecondDay(t, runtime, seed, fails)
				l := s.Start(t, "apply", shippedFlags...)
				awaitTextOrEnd(l, text)
				disturb(t, l)
				pods := s.retry(t, l.Outcome(t))
				isComplete := pods[len(pods)-1].Code == result.ExitDone
				if got := s.objects(t); isComplete && (fails != "nothing" || got != want) {
					t.Errorf("the Job is complete with\n%s\nbut the undisturbed one exits with %d, and leaves\n%s\n%s", got, o.Code, want, pods)
				}
				for _, pod := range pods {
					t.Logf("exit %d: %.200s", pod.Code, pod.LastLine())
				}
			})
		}
	}
}

// awaitTextOrEnd returns at the run's end too, because the changes that follow a failure depend on the timing.
func awaitTextOrEnd(l *harness.Live, text string) {
	for !strings.Contains(l.Stdout.String(), text) {
		select {
		case <-l.Ended:
			return
		case <-time.After(time.Millisecond):
		}
	}
}

// killAtRest holds the runtime until the runner has written its records, and then kills the pod.
func killAtRest(t *testing.T, l *harness.Live) {
	for _, child := range harness.ChildrenOf(l.Cmd.Process.Pid) {
		_ = syscall.Kill(-child.PID, syscall.SIGSTOP) // it may have ended
	}
	select {
	case <-l.Ended:
	case <-time.After(3 * time.Second):
	}
	l.KillPod(t)
}

func evict(t *testing.T, l *harness.Live) {
	_ = l.Cmd.Process.Signal(syscall.SIGTERM) // it may have ended
	l.Finish(t)
}

// retry follows the policy of the shipped Job, and repeats an exit 4 once, as a controller does. It returns all pods.
func (s *site) retry(t *testing.T, first harness.Outcome) []harness.Outcome {
	const backoffLimit, killed = 4, -1
	pods := []harness.Outcome{first}
	for hasAsked := false; len(pods) <= backoffLimit; {
		code := pods[len(pods)-1].Code
		if code != killed && code != result.ExitRetry && (code != result.ExitPerson || hasAsked) {
			break
		}
		hasAsked = hasAsked || code == result.ExitPerson
		pods = append(pods, s.Run(t, "apply", s.nextJob(t, shippedFlags...)...))
	}
	return pods
}

// objects describes the ConfigMaps, and the files that the provisioner and the action have written.
func (s *site) objects(t *testing.T) string {
	list, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, m := range list.Items {
		isStored := strings.Contains(string(s.kube.State(t)), string(m.UID))
		lines = append(lines, fmt.Sprintf("%s: %v, in the state: %t", m.GenerateName, m.Data, isStored))
	}
	for _, name := range []string{"provisioned", "invoked"} {
		text, _ := os.ReadFile(s.Files + "/" + name) // it may be missing
		lines = append(lines, fmt.Sprintf("%s: %s", name, text))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\nlock: " + s.kube.Holder(t)
}

// newSecondDay returns a site whose first day is applied. The seed picks the dependencies, and what triggers the action.
func newSecondDay(t *testing.T, runtime tools.Runtime, seed uint64, fails string) *site {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	s := newSite(t, runtime, "")
	resource := func(name, key, day, more string) string {
		return fmt.Sprintf(`
resource "kubernetes_config_map_v1" %[1]q {
  metadata {
    namespace     = local.namespace
    generate_name = "%[1]s-"
  }
  data = { %q = %q }
  %s
}`, name, key, day, more)
	}
	script := func(part, file string) string {
		return fmt.Sprintf("sleep 1; %t && echo done >%s/%s", fails != part, s.Files, file)
	}
	rollout := func(day string) string { return "" }
	if fails == "rollout" {
		rollout = stuckDeployment
		// In a pod the runner shares its account with the provider, so it can read the status.
		get := rbacv1.PolicyRule{APIGroups: []string{"apps"}, Resources: []string{"deployments"}, Verbs: []string{"get"}}
		s.kube.Kubeconfig = s.kube.Server.Kubeconfig(t, s.kube.Object.Namespace, append(s.kube.Server.RunnerRules(), get))
	}
	s.Write(t, "main.tf", resource("updated", "day", "1", "")+resource("deleted", "day", "1", "")+rollout("1"))
	s.Must(t, 0, "apply")

	var action, onCreate, onUpdate string
	if runtime.Name == "terraform" {
		action = fmt.Sprintf("\naction \"local_command\" \"a\" {\n config {\n command = \"sh\"\n arguments = [\"-c\", %q]\n }\n}", script("action", "invoked"))
		trigger := "\nlifecycle {\n action_trigger {\n events = [%s]\n actions = [action.local_command.a]\n }\n}"
		if random.IntN(2) == 0 {
			onCreate = fmt.Sprintf(trigger, pick("before_create", "after_create"))
		} else {
			onUpdate = fmt.Sprintf(trigger, pick("before_update", "after_update"))
		}
	}
	key := map[bool]string{false: "day", true: "not a key"}[fails == "create"]
	provisioner := fmt.Sprintf("provisioner \"local-exec\" { command = %q }\n", script("provisioner", "provisioned"))
	needs := pick("", "depends_on = [kubernetes_config_map_v1.updated]")
	s.Write(t, "main.tf", resource("updated", "day", "2", onUpdate)+resource("created", key, "2", provisioner+needs+onCreate)+action+rollout("2"))
	return s
}

// stuckDeployment waits for its rollout only on the second day. That times out, because the server has no controllers.
// The slow resource keeps the apply at work after that.
func stuckDeployment(day string) string {
	return fmt.Sprintf(`
resource "kubernetes_deployment_v1" "stuck" {
  metadata {
    namespace = local.namespace
    name      = "stuck"
  }
  spec {
    selector { match_labels = { app = "stuck" } }
    template {
      metadata { labels = { app = "stuck" } }
      spec {
        container {
          name  = "stuck"
          image = "stuck:%[1]s"
        }
      }
    }
  }
  wait_for_rollout = %[1]s > 1
  timeouts { update = "2s" }
}
resource "time_sleep" "slow" {
  count           = %[1]s - 1
  create_duration = "8s"
}`, day)
}

// Terraform saves the first object as complete when the second one ends.
func TestCheckpointedObjectWhoseProvisionerWasCutOffIsReplaced(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.Default(t, "terraform").Runtime, "")
	script := s.Files + "/provision"
	s.Write(t, "main.tf", configMaps("a", 1, "generate_name", "a", `provisioner "local-exec" { command = ". `+script+`" }`)+`
resource "terraform_data" "b" {
  provisioner "local-exec" { command = "until [ -e `+s.Files+`/begun ]; do sleep 0.1; done" }
}`)
	harness.Overwrite(t, script, "touch "+s.Files+"/begun; sleep 300")
	l := s.Start(t, "apply", shippedFlags...)
	l.Says(t, "terraform_data.b: Creation complete")
	l.Await(t, "the state has the object", func() bool {
		return harness.RestsAt(s.kube.Journal(t), "kubernetes_config_map_v1.a[0]") && len(s.stored(t)) == 1
	})
	l.KillPod(t)

	harness.Overwrite(t, script, "touch "+s.Files+"/ended")
	o := s.Must(t, 0, "apply", s.nextJob(t, shippedFlags...)...)
	if !harness.Exists(s.Files+"/ended") || !strings.Contains(o.Stderr, "runs again when an apply replaces them") {
		t.Errorf("want that the provisioner runs again, and that the run says so\n%s", o)
	}
	s.wantConverged(t, 1)
}
