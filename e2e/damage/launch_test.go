//go:build matrix

package damage

import (
	"context"
	"crypto/rand"
	"os/exec"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
)

// controller drives the launcher for a site. No kubelet runs, so it starts the runner itself, with
// the arguments and the chunks that the Job names.
type controller struct {
	*site
	launcher *launch.Launcher
	desired  launch.Desired
}

func newController(s *site) *controller {
	return &controller{site: s, launcher: &launch.Launcher{Clients: launch.NewClients(s.kube.Server.Clientset(), s.kube.Object.Namespace)}}
}

func (c *controller) Identity() naming.Object { return c.kube.Object }
func (c *controller) Desired() launch.Desired { return c.desired }
func (c *controller) Reference() corev1.ObjectReference {
	return corev1.ObjectReference{APIVersion: "example.test/v1", Kind: string(c.kube.Object.Kind), Name: c.kube.Object.Name, UID: "uid"}
}
func (c *controller) Template() launch.Template {
	return launch.Template{Image: "module", RunnerImage: "runner", Runtime: c.Runtime.Name}
}
func (c *controller) Files(context.Context) (map[string][]byte, error) {
	return map[string][]byte{"main.tf": nil}, nil
}

func (c *controller) backUp(t *testing.T) backup.Set {
	t.Helper()
	api, store := c.kube.Library()
	from, err := api.Gather(t.Context(), c.kube.Object)
	if err != nil {
		t.Fatal(err)
	}
	set, _, err := store.Take(t.Context(), from)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// deadPod returns the name of a pod of the object that does not exist.
func (c *controller) deadPod(t *testing.T) string {
	t.Helper()
	job, err := naming.JobName(c.kube.Object, naming.Apply, 1, "", "")
	if err != nil {
		t.Fatal(err)
	}
	return job + "-abcde"
}

// settle runs passes until nothing is left to book or repair.
func (c *controller) settle(t *testing.T, desired launch.Desired) launch.Report {
	t.Helper()
	c.desired = desired
	for range 5 {
		report, err := c.launcher.Pass(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if !report.Again {
			return report
		}
	}
	t.Fatal("the passes do not end")
	return launch.Report{}
}

// nextApply returns what the launcher would do about an apply.
func (c *controller) nextApply(t *testing.T) launch.Decision {
	t.Helper()
	c.settle(t, launch.Desired{})
	c.desired = launch.Desired{Op: naming.Apply, Tick: rand.Text()}
	d, _, err := c.launcher.Preview(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func (c *controller) wantRefused(t *testing.T, reason string) launch.Decision {
	t.Helper()
	d := c.nextApply(t)
	if d.Action != launch.Refuse || !strings.HasPrefix(d.Reason, reason) {
		t.Fatalf("the launcher decides %+v, want a refusal for %s", d, reason)
	}
	return d
}

func (c *controller) wantAllowed(t *testing.T) {
	t.Helper()
	if d := c.nextApply(t); d.Action != launch.Start {
		t.Fatalf("the launcher decides %+v, want an apply", d)
	}
}

func (c *controller) restore(t *testing.T, set backup.Set, lineage string) {
	t.Helper()
	c.launch(t, launch.Desired{Op: naming.Restore, Restore: launch.Restore{Set: set.Name, Lineage: lineage}}, 0)
}

// launch creates a Job, runs it to this exit code, and books it.
func (c *controller) launch(t *testing.T, desired launch.Desired, code int, whilePending ...func(*testing.T, *site)) {
	t.Helper()
	desired.Tick = rand.Text()
	report, client := c.settle(t, desired), c.kube.Server.Clientset()
	job, err := client.BatchV1().Jobs(c.kube.Object.Namespace).Get(t.Context(), report.Created, metav1.GetOptions{})
	if err != nil {
		t.Fatalf("no Job after %+v: %v", report.Decision, err)
	}
	for _, change := range whilePending {
		change(t, c.site)
	}
	end := jobtest.End{Message: c.Must(t, code, string(desired.Op), c.mount(t, job.Spec.Template.Spec)...).Raw, Code: int32(code)}
	if code != 0 {
		end.Condition = batchv1.JobReasonPodFailurePolicy
	}
	if err := (jobtest.Kubelet{Client: client, Object: c.kube.Object}).Run(t.Context(), job.Name, end); err != nil {
		t.Fatal(err)
	}
	c.settle(t, desired)
}

// mount provides the backup that a pod mounts, and returns its flags about that and the lock.
func (c *controller) mount(t *testing.T, pod corev1.PodSpec) (flags []string) {
	var chunks [][]byte
	for _, volume := range pod.Volumes {
		if volume.Name == "config" && volume.Projected != nil {
			for _, source := range volume.Projected.Sources[1:] {
				chunks = append(chunks, c.kube.Read(t, source.Secret.Name).Data["tfstate"])
			}
		}
	}
	c.Chunks(t, chunks...)
	for _, arg := range pod.Containers[0].Args {
		if strings.HasPrefix(arg, "--restore-") || strings.HasPrefix(arg, "--force-unlock") {
			flags = append(flags, arg)
		}
	}
	return flags
}

// adminEnv returns the environment of a person who may do anything in the namespace.
func (s *site) adminEnv(t *testing.T) []string {
	all := []string{"*"}
	rules := []rbacv1.PolicyRule{{APIGroups: all, Resources: all, Verbs: all}}
	return []string{"HOME=" + t.TempDir(), "KUBECONFIG=" + s.kube.Server.Kubeconfig(t, s.kube.Object.Namespace, rules)}
}

// doctor runs captf doctor, and checks its exit code and what it says.
func (s *site) doctor(t *testing.T, code int, says ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), tools.Build(t, "./cmd/captf"), "doctor", "tc/"+s.kube.Object.Name)
	cmd.Env = s.adminEnv(t)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("doctor: %v, want exit %d\n%s", err, code, out)
	}
	for _, text := range says {
		if !strings.Contains(string(out), text) {
			t.Errorf("the doctor does not say %q:\n%s", text, out)
		}
	}
}

// The bare runtime erases a state, which still carries its inputs hash afterwards.
func TestErasedStateIsNoticed(t *testing.T) {
	t.Parallel()
	c := newController(applied(t, terraform, small))
	apply := launch.Desired{Op: naming.Apply, InputsHash: "h2:1"}
	c.launch(t, apply, 0)
	first := c.backUp(t)
	emptyPart(t, c.site)
	c.pull(t)
	c.backUp(t) // as after a Job; a backup without resources must not hide the loss

	if report := c.settle(t, apply); report.Condition.Reason != "StateReplaced" {
		t.Errorf("condition of an idle pass: %+v", report.Condition)
	}
	c.wantRefused(t, "StateReplaced")
	c.doctor(t, 1, "StateReplaced", "--backup "+first.Name)
	c.restore(t, first, "")
	c.wantOriginal(t)
	c.wantAllowed(t)
	c.doctor(t, 0)
}

// A lineage changes on purpose: a person accepts it, a restore brings an old one back, and a
// destroyed object is created again.
func TestLineageChangesOnPurpose(t *testing.T) {
	t.Parallel()
	c := newController(applied(t, terraform, small))
	first := c.backUp(t)
	c.remove(t, 0)
	c.Must(t, 0, "apply")
	_, accept, _ := strings.Cut(c.wantRefused(t, "StateReplaced").Message, "kubectl ")
	c.kubectl(t, accept)
	c.wantAllowed(t)

	second := c.backUp(t)
	for _, set := range []backup.Set{first, second} {
		edited(0, firstHalf)(t, c.site) // so that the restored state is the very one in the old backup
		c.restore(t, set, set.Lineage)
		c.wantAllowed(t)
	}

	c.launch(t, launch.Desired{Op: naming.Destroy}, 0)
	c.wantUnchanged(t, map[string]string{})
	c.launch(t, launch.Desired{Op: naming.Drift}, 0) // which writes an empty state
	c.wantAllowed(t)
	c.doctor(t, 0)
}

// The Job creates everything again, and booking it must not make that the newest backup.
func TestStateErasedWhileJobIsPending(t *testing.T) {
	t.Parallel()
	c := newController(applied(t, terraform, small))
	c.launch(t, launch.Desired{Op: naming.Apply}, 0, without(0))
	c.wantRefused(t, "StateReplaced")
}
