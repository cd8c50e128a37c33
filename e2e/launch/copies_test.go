//go:build integration

package launch

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// cluster is a site with the real Job controller. The test is only its kubelet.
type cluster struct {
	*site
	person string // a kubeconfig with the roles of deploy/launch.yaml
	seen   map[types.UID]bool
}

func TestRestoredCluster(t *testing.T) {
	t.Parallel()
	server := kubetest.StartWithJobController(t)
	runtime := tools.EitherRuntime(t)[0] // no copy gets as far as a runtime
	for name, test := range map[string]func(*cluster){
		"a failed destroy does not run again":     failedDestroyDoesNotRunAgain,
		"a copy without a root holds nothing up":  copyWithoutRootHoldsNothingUp,
		"the backup was taken while an apply ran": backupWhileAnApplyRan,
		"what is no copy runs":                    whatIsNoCopyRuns,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := &cluster{site: newSiteOn(t, server, runtime, ""), seen: map[types.UID]bool{}}
			c.kubelet = func() { c.runNewPods() }
			roles := kubetest.ManifestRules(t, "launch.yaml")
			forDebug := []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"serviceaccounts/token"}, Verbs: []string{"create"}}}
			c.person = server.Kubeconfig(t, c.object.Namespace, slices.Concat(roles["captf-launch"], roles["captf-launch-follow"], forDebug))
			test(c)
		})
	}
}

func failedDestroyDoesNotRunAgain(c *cluster) {
	world := c.newWorld(`
resource "terraform_data" "disk" {
  provisioner "local-exec" {
    when    = destroy
    command = "test ! -e WORLD/outage && touch WORLD/destroyed"
  }
}`)
	outage := filepath.Join(world, "outage")
	c.check(os.WriteFile(outage, nil, 0o600))
	c.launch(0, "apply --image stock -f DIR --require-approval --approve "+c.launch(0, "plan --image stock -f DIR"))
	c.launch(1, "destroy --approve "+c.launch(0, "plan --destroy"))
	c.check(os.Remove(outage))
	before := c.history()
	logs := c.savedLogs()
	c.check(c.backUp().Restore(c.Context()))

	c.wantRefusals(1, "belongs to a copy of job")
	c.wantResources(1)
	if exists(world, "destroyed")() || !maps.Equal(logs, c.savedLogs()) {
		c.Errorf("the copy has destroyed the disk, or has written a log:\n%s", c.log)
	}
	c.launch(1, "attach", "destroy: Failed", "because the job is a copy")
	c.wantDebugWithoutGuard()

	c.launch(0, "destroy --approve "+c.launch(0, "plan --destroy"))
	c.wantResources(0)
	c.wantHistory(before, "plan Succeeded", "destroy Succeeded")
}

// wantDebugWithoutGuard checks that captf debug does not make its run pass for a pod of the last Job.
func (c *cluster) wantDebugWithoutGuard() {
	said := c.captf(c.person, 0, "debug tc/prod")
	dir, _, _ := strings.Cut(said, " has the root")
	dir = dir[strings.LastIndex(dir, "\n")+1:] // the Job's error comes first
	if !strings.HasPrefix(filepath.Base(dir), "captf-debug-") {
		c.Fatalf("captf debug names no folder:\n%s", said)
	}
	defer os.RemoveAll(dir)
	env, err := os.ReadFile(filepath.Join(dir, "job.env"))
	c.check(err)
	if strings.Contains(said+string(env), "CAPTF_POD_") {
		c.Errorf("captf debug says\n%s\nand sets\n%s", said, env)
	}
}

func copyWithoutRootHoldsNothingUp(c *cluster) {
	c.write("main.tf", `resource "terraform_data" "disk" { inptu = 1 }`)
	c.launch(1, "apply --image stock -f DIR")
	c.write("main.tf", `resource "terraform_data" "disk" { input = 1 }`)
	c.launch(0, "apply --image stock -f DIR")
	before := c.history()
	c.check(c.backUp().Restore(c.Context()))
	c.await("the pod of the copy", func() bool { return len(c.pods()) == 1 })

	c.wantNothingToRun()
	c.captf(c.person, 0, "doctor tc/prod", "Succeeded; its Job is gone")
	c.launch(0, "plan --image stock -f DIR", "no changes")
	c.wantHistory(before, "plan Succeeded")
	c.await("the end of the pod that cannot start", func() bool { return len(c.pods()) == 1 })
}

func backupWhileAnApplyRan(c *cluster) {
	world := c.newWorld(`
resource "terraform_data" "disk" {
  provisioner "local-exec" { command = "echo ran >>WORLD/log; while test -e WORLD/gate; do sleep 0.1; done" }
}`)
	gate := filepath.Join(world, "gate")
	c.check(os.WriteFile(gate, nil, 0o600))
	job := c.detach("apply --image stock -f DIR")
	c.await("the pod", func() bool { return len(c.pods()) == 1 })
	early := c.backUp()
	var midway *jobtest.Backup
	c.takeNextPod(syscall.SIGKILL, func() bool {
		if !exists(world, "log")() {
			return false
		}
		c.lockAs(c.pods()[0].Name)
		midway = c.backUp()
		return true
	})
	c.runNewPods()
	c.check(os.Remove(gate))

	c.check(early.Restore(c.Context()))
	c.wantRefusals(2, "is a copy of the pod", "belongs to a copy of job")

	c.check(midway.Restore(c.Context()))
	held := c.lock()
	c.wantRefusals(2, "is a copy of the pod", "belongs to a copy of job")
	c.wantNothingToRun()
	c.launch(4, "attach", "Interrupted (copy)", "does not go on by itself")
	if now := c.lock(); !now.Held() || now.Version() != held.Version() {
		c.Errorf("the lock was %+v, and is %+v", held, now)
	}
	log, err := os.ReadFile(filepath.Join(world, "log"))
	c.check(err)
	if string(log) != "ran\n" || len(c.backUp().Jobs) != 1 {
		c.Errorf("the provisioner has written %q, or job %s has got a successor", log, job)
	}

	c.launch(0, "apply --image stock -f DIR")
	c.wantResources(1)
	c.wantHistory(history.History{}, "apply Interrupted", "apply Succeeded")
}

func whatIsNoCopyRuns(c *cluster) {
	c.write("main.tf", oneDisk)
	ctx := c.Context()
	jobs := c.client.BatchV1().Jobs(c.object.Namespace)
	secrets := c.client.CoreV1().Secrets(c.object.Namespace)
	var printed batchv1.Job
	c.check(json.Unmarshal([]byte(c.launch(0, "apply --image stock -f DIR --dry-run -o json")), &printed))

	// The launcher has died before it could write any record.
	name := c.detach("apply --image stock -f DIR")
	config, err := secrets.Get(ctx, original.ConfigSecret(name), metav1.GetOptions{})
	c.check(err)
	recorded := config.DeepCopy()
	config.Annotations = nil
	_, err = secrets.Update(ctx, config, metav1.UpdateOptions{})
	c.check(err)
	c.launch(0, "attach", "apply succeeded")
	c.wantResources(1)

	// Somebody creates the printed Job by hand, with a Secret that has the record of another.
	recorded.ObjectMeta = metav1.ObjectMeta{Name: original.ConfigSecret(printed.Name), Annotations: recorded.Annotations}
	_, err = secrets.Create(ctx, recorded, metav1.CreateOptions{})
	c.check(err)
	_, err = jobs.Create(ctx, &printed, metav1.CreateOptions{})
	c.check(err)
	c.launch(0, "attach", printed.Name, "apply succeeded")
}

// detach creates a Job, and returns its name. It starts no pod.
func (c *cluster) detach(command string) string {
	c.Helper()
	kubelet := c.kubelet
	defer func() { c.kubelet = kubelet }()
	c.kubelet = func() {}
	return c.launch(0, command+" --detach")
}

// runNewPods runs each pod that can mount its Secrets, once, and returns how they have ended.
func (c *cluster) runNewPods() (ends []jobtest.End) {
	for _, pod := range c.pods() {
		if c.seen[pod.UID] || pod.DeletionTimestamp != nil {
			continue
		}
		c.seen[pod.UID] = true
		dir := c.TempDir()
		args, env, err := jobtest.MountPod(c.Context(), c.client, &pod, dir)
		if err != nil {
			c.Logf("pod %s cannot start: %v", pod.Name, err)
			continue
		}
		end, _ := c.runRunner(dir, args, env)
		c.check(jobtest.Kubelet{Client: c.client}.EndPod(c.Context(), &pod, end))
		ends = append(ends, end)
	}
	return ends
}

// wantRefusals runs the next n pods. Each has to exit with 4, and each text has to be in one of their results.
func (c *cluster) wantRefusals(n int, texts ...string) {
	c.Helper()
	var ends []jobtest.End
	c.await("the restored pods", func() bool {
		ends = append(ends, c.runNewPods()...)
		return len(ends) >= n
	})
	results := ""
	for _, end := range ends {
		results += end.Message
		if end.Code != 4 || !strings.Contains(end.Message, `"reason":"copy"`) {
			c.Fatalf("a restored pod has exited with %d: %s", end.Code, end.Message)
		}
	}
	for _, text := range texts {
		if !strings.Contains(results, text) {
			c.Errorf("no restored pod says %q: %s", text, results)
		}
	}
}

// wantNothingToRun asks the commands that make no pass, so no launcher has to have seen the copy.
func (c *cluster) wantNothingToRun() {
	c.Helper()
	status := c.captf(c.person, 0, "status tc/prod -o json")
	if strings.Contains(status, `"`+history.Running+`"`) {
		c.Errorf("status shows a running job:\n%s", status)
	}
	c.launch(0, "cancel", "has no running job to cancel")
}

// wantHistory checks that the history has the runs of before, unchanged, and then those with these operations and outcomes.
func (c *cluster) wantHistory(before history.History, then ...string) {
	c.Helper()
	runs := c.history().Runs
	var later []string
	for _, run := range runs[len(before.Runs):] {
		later = append(later, string(run.Op)+" "+run.Outcome)
	}
	if len(before.Runs) > 0 && !cmp.Equal(before.Runs, runs[:len(before.Runs)]) || !slices.Equal(later, then) {
		c.Errorf("the history is\n%+v\nwant\n%+v\nand then %q", runs, before.Runs, then)
	}
}

func (c *cluster) history() history.History {
	h, err := store.Store{Secrets: c.client.CoreV1().Secrets(c.object.Namespace)}.Read(c.Context(), naming.Suffix(c.object))
	c.check(err)
	return h
}

func (c *cluster) backUp() *jobtest.Backup {
	backup, err := jobtest.BackUp(c.Context(), c.client, c.object.Namespace)
	c.check(err)
	return backup
}

func (c *cluster) pods() []corev1.Pod {
	list, err := c.client.CoreV1().Pods(c.object.Namespace).List(c.Context(), metav1.ListOptions{})
	c.check(err)
	return list.Items
}

func (c *cluster) lock() lock.Lock {
	lease, err := c.client.CoordinationV1().Leases(c.object.Namespace).Get(c.Context(), naming.LockLease(naming.Suffix(c.object)), metav1.GetOptions{})
	c.check(err)
	return lock.FromLease(lease)
}

// lockAs puts the name of a pod into the lock. The runtime has locked under the name of this machine.
func (c *cluster) lockAs(pod string) {
	c.check(jobtest.Kubelet{Client: c.client, Object: c.object}.Lock(c.Context(), c.lock().ID(), "runner@"+pod))
}

func (c *cluster) await(what string, reached func() bool) {
	c.Helper()
	for end := time.Now().Add(3 * time.Minute); !reached(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			c.Fatalf("waited in vain for %s", what)
		}
	}
}
