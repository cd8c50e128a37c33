//go:build e2e

package cluster

import (
	"context"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// spotRoot creates three pairs of objects, with time for a fault between the pairs. The server picks their names, as
// a cloud does, so a repeated create leaves a second object.
const spotRoot = `
variable "namespace" {}

module "first" {
  source    = "./pair"
  namespace = var.namespace
  name      = "first"
}
resource "time_sleep" "eviction" {
  create_duration = "12s"
  depends_on      = [module.first]
}
module "second" {
  source     = "./pair"
  namespace  = var.namespace
  name       = "second"
  depends_on = [time_sleep.eviction]
}
resource "time_sleep" "node_loss" {
  create_duration = "12s"
  depends_on      = [module.second]
}
module "third" {
  source     = "./pair"
  namespace  = var.namespace
  name       = "third"
  depends_on = [time_sleep.node_loss]
}
`

const spotPair = `
variable "namespace" {}
variable "name" {}

resource "kubernetes_secret_v1" "this" {
  count = 2
  metadata {
    namespace     = var.namespace
    generate_name = "${var.name}-"
    labels        = { planned = "${var.name}-${count.index}" }
  }
}
`

const spotPatch = `
spec:
  template:
    spec:
      containers:
        - name: runner
          env: [{name: SSL_CERT_FILE, value: /mirror/ca}]
          volumeMounts: [{name: mirror, mountPath: /mirror}]
      volumes: [{name: mirror, secret: {secretName: mirror}}]
`

// withProviders returns the flags for the stock image, a mirror of these real providers, and the variable namespace.
func (l *launcher) withProviders(t *testing.T, names ...string) []string {
	url, ca := serveToPods(t, realProviders(t, names...))
	kubectl(t, "-n", l.object.Namespace, "create", "secret", "generic", "mirror", "--from-literal=ca="+ca)
	files := filetest.Tree(t, map[string]string{"cli.tfrc": mirrortest.Config(url), "patch.yaml": spotPatch})
	return []string{
		"--image", "localhost/captf-opentofu:dev", "--var", "namespace=" + l.object.Namespace,
		"--cli-config", filepath.Join(files, "cli.tfrc"), "--job-patch", filepath.Join(files, "patch.yaml"),
	}
}

// The test takes the cluster's only node away, so it does not run in parallel.
func TestApprovedApplyOutlivesAnEvictionAndALostNode(t *testing.T) {
	l := newLauncher(t, "opentofu")
	namespace := l.object.Namespace
	l.root = filetest.Tree(t, map[string]string{"main.tf": spotRoot, "pair/main.tf": spotPair})
	flags := l.withProviders(t, "kubernetes", "time")
	hash := strings.TrimSpace(l.must(t, 0, "plan", flags...).out.String())
	if t.Failed() {
		return
	}

	d := l.begin(t, "apply", append(flags, "--approve", hash)...)
	d.says(t, "time_sleep.eviction: Creating")
	l.evictPod(t, l.activeJob(t))
	d.says(t, "time_sleep.node_loss: Creating")
	l.awaitJournal(t, "time_sleep.node_loss")
	l.loseNode(t, func() { d.says(t, "retry 2 of 3") })
	d.ends(t, 0, "was evicted", "outcome=released", "apply succeeded")

	made := strings.Fields(kubectl(t, "-n", namespace, "get", "secrets", "-l", "planned", "-o", "jsonpath={.items[*].metadata.labels.planned}"))
	slices.Sort(made)
	if diff := cmp.Diff([]string{"first-0", "first-1", "second-0", "second-1", "third-0", "third-1"}, made); diff != "" {
		t.Errorf("objects (-planned +existing):\n%s", diff)
	}
	l.must(t, 0, "drift", append(flags, "--fail-on-drift")...)
}

// A cancel must also end a Job that cannot get a pod, which takes the real Job controller.
func TestCancelOfAJobWithoutAPod(t *testing.T) {
	t.Parallel()
	l := newLauncher(t, "opentofu")
	// This pod is never scheduled, and fills the quota.
	kubectl(t, "-n", l.object.Namespace, "run", "filler", "--image=unused", `--overrides={"spec":{"schedulerName":"nobody","serviceAccountName":"captf-runner",
		"securityContext":{"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},
		"containers":[{"name":"filler","image":"unused","securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}]}}`)
	kubectl(t, "-n", l.object.Namespace, "create", "quota", "one", "--hard=pods=1")
	kubectl(t, "-n", l.object.Namespace, "wait", "quota/one", "--for=jsonpath={.status.used.pods}=1")
	d := l.begin(t, "apply")
	d.says(t, "FailedCreate")
	l.interrupts <- syscall.SIGINT
	d.ends(t, 3, "Interrupted (cancelled)")

	kubectl(t, "-n", l.object.Namespace, "patch", "quota/one", "-p", `{"spec":{"hard":{"pods":"0"}}}`)
	l.begin(t, "apply").ends(t, 1, "pod-forbidden", "raise the quota")
}

// realProviders returns a network mirror with these providers of HashiCorp.
func realProviders(t *testing.T, names ...string) http.Handler {
	return serveMirror(t, tools.Released(t, "providers"), names...)
}

func serveMirror(t *testing.T, mirror string, names ...string) http.Handler {
	mux := http.NewServeMux()
	for _, name := range names {
		source := "registry.opentofu.org/hashicorp/" + name
		versions, _ := filepath.Glob(filepath.Join(mirror, source, "*"))
		if len(versions) == 0 {
			t.Fatalf("%s has no %s", mirror, source)
		}
		mux.Handle("/"+source+"/", mirrortest.New(t, mirror, source, filepath.Base(versions[0])))
	}
	return mux
}

func (l *launcher) activeJob(t *testing.T) *batchv1.Job {
	t.Helper()
	jobs, err := l.client.BatchV1().Jobs(l.object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(jobs.Items, func(job batchv1.Job) bool { return job.Status.Active > 0 })
	if i < 0 {
		t.Fatal("no Job is active")
	}
	return &jobs.Items[i]
}

// loseNode kills the kubelet and the container of the active Job, and deletes the Node, as a cloud does once its machine
// is gone. Kubernetes alone then decides what becomes of the pod. A new Node joins when meanwhile has returned.
func (l *launcher) loseNode(t *testing.T, meanwhile func()) {
	t.Helper()
	pid, err := strconv.Atoi(filepath.Base(runnerProcess(t, l.activeJob(t))))
	if err != nil {
		t.Fatalf("find the runner: %v", err)
	}
	node(t, "stop", "kubelet")
	defer func() {
		node(t, "start", "kubelet")
		poll(t, "the new node", func(ctx context.Context) (bool, error) {
			joined, err := l.client.CoreV1().Nodes().Get(ctx, "node0", metav1.GetOptions{})
			return err == nil && len(joined.Spec.Taints) == 0, nil
		})
	}()
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	kubectl(t, "delete", "node", "node0")
	meanwhile()
}
