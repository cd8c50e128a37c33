//go:build matrix

package recovery

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// workload is a type that the provider waits for. The API server has no controllers, so a test sets the status.
type workload struct{ kind, api, collection, spec, ready string }

const (
	podSelector = `selector { match_labels = { app = "shop" } }`
	podTemplate = `
    template {
      metadata { labels = { app = "shop" } }
      spec {
        container {
          name  = "shop"
          image = var.image
        }
      }
    }`
	// An import does not read this block.
	setArguments = `service_name = "shop"
    update_strategy {
      type = "RollingUpdate"
      rolling_update { partition = 0 }
    }
    `
	podsReady   = `{"observedGeneration": GENERATION, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1}`
	hasBalancer = `{"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}`
	jobComplete = `{"startTime": "2026-01-01T00:00:00Z", "completionTime": "2026-01-01T00:00:00Z",
		"conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}`
	jobFailed = `{"startTime": "2026-01-01T00:00:00Z", "conditions": [{"type": "FailureTarget", "status": "True"}, {"type": "Failed", "status": "True"}]}`
	waiting   = "waiting for objects"
)

var (
	deployment  = workload{"deployment", "apis/apps/v1", "deployments", podSelector + podTemplate, podsReady}
	statefulSet = workload{"stateful_set", "apis/apps/v1", "statefulsets", setArguments + podSelector + podTemplate, podsReady}
	daemonSet   = workload{"daemon_set", "apis/apps/v1", "daemonsets", podSelector + podTemplate, `{"observedGeneration": GENERATION, "desiredNumberScheduled": 1, "numberReady": 1}`}
	job         = workload{"job", "apis/batch/v1", "jobs", podTemplate, jobComplete}
	claim       = workload{"persistent_volume_claim", "api/v1", "persistentvolumeclaims", `access_modes = ["ReadWriteOnce"]
    resources { requests = { storage = "1Gi" } }`, `{"phase": "Bound"}`}
	service = workload{"service", "api/v1", "services", `type = "LoadBalancer"
    port { port = 80 }`, hasBalancer}
	pod = workload{"pod", "api/v1", "pods", `container {
      name  = "shop"
      image = var.image
    }`, `{"phase": "Succeeded"}`}
	ingress = workload{"ingress", "apis/networking.k8s.io/v1", "ingresses", `rule { host = "shop.test" }`, hasBalancer}
)

func (w workload) address() string { return "kubernetes_" + w.kind + "_v1.a" }

func (w workload) declare(more string) string {
	return fmt.Sprintf(`
resource "kubernetes_%s_v1" "a" {
  metadata {
    namespace = local.namespace
    name      = var.name
  }
  spec {
    %s
  }
  %s
}`, w.kind, w.spec, more)
}

// dependent declares a ConfigMap that is created after the workloads.
func dependent(on ...workload) string {
	var addresses []string
	for _, w := range on {
		addresses = append(addresses, w.address())
	}
	return configMaps("after", 1, "name", "after", "depends_on = ["+strings.Join(addresses, ", ")+"]")
}

func newWorkloadSite(t *testing.T, runtime tools.Runtime, root string) *site {
	s := newSite(t, runtime, `
variable "name" { default = "one" }
variable "image" { default = "first" }`+root)
	s.Timeout = 10 * time.Minute // each read of a status is a plan, which can take a minute on a busy machine
	return s
}

// allowStatus gives the provider the right that its data source kubernetes_resource needs.
func (s *site) allowStatus(t *testing.T) {
	t.Helper()
	api := s.kube.Server.Clientset().RbacV1()
	name := s.kube.Object.Namespace
	shipped, err := os.ReadFile(filepath.Join(tools.Root(t), "deploy", "list-crds.yaml"))
	must(t, err)
	role, binding := &rbacv1.ClusterRole{}, &rbacv1.ClusterRoleBinding{}
	decoder := yaml.NewYAMLOrJSONDecoder(strings.NewReader(strings.ReplaceAll(string(shipped), "captf-list-crds", name)), 4096)
	must(t, errors.Join(decoder.Decode(role), decoder.Decode(binding)))
	binding.Subjects = []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + name}}
	_, err = api.ClusterRoles().Create(t.Context(), role, metav1.CreateOptions{})
	must(t, err)
	if _, err := api.ClusterRoleBindings().Create(t.Context(), binding, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// metaOf returns zero if the object does not exist.
func (s *site) metaOf(t *testing.T, w workload, name string) metav1.ObjectMeta {
	t.Helper()
	data, err := s.kube.Server.Clientset().RESTClient().Get().AbsPath(w.api, "namespaces", s.kube.Object.Namespace, w.collection, name).DoRaw(t.Context())
	var object metav1.PartialObjectMetadata
	if err == nil {
		err = json.Unmarshal(data, &object)
	}
	if err != nil && !apierrors.IsNotFound(err) {
		t.Fatal(err)
	}
	return object.ObjectMeta
}

func (s *site) setStatus(t *testing.T, w workload, name, status string) {
	t.Helper()
	status = strings.ReplaceAll(status, "GENERATION", fmt.Sprint(s.metaOf(t, w, name).Generation))
	answer, err := s.kube.Server.Clientset().RESTClient().Patch(types.MergePatchType).
		AbsPath(w.api, "namespaces", s.kube.Object.Namespace, w.collection, name, "status").Body([]byte(`{"status": ` + status + `}`)).DoRaw(t.Context())
	if err != nil {
		t.Fatalf("%v: %s", err, answer)
	}
}

func (s *site) approve(t *testing.T, flags ...string) []string {
	t.Helper()
	flags = append(flags, "--plan-key-file", s.PlanKey(t))
	return slices.Clip(append(flags, "--expect-plan", s.Must(t, 0, "plan", flags...).Result.Plan.Hash))
}

// startWaiting returns an apply once so many of its creates are accepted.
func (s *site) startWaiting(t *testing.T, creates int, flags ...string) *harness.Live {
	t.Helper()
	l := s.Start(t, "apply", flags...)
	l.AwaitLong(t, "the creates are accepted", func() bool { return s.atRest(t, creates) })
	return l
}

func awaitLog(t *testing.T, l *harness.Live, text string) {
	t.Helper()
	l.AwaitLong(t, "it logs "+text, func() bool { return strings.Contains(l.Stderr.String(), text) })
}

// rollOut lets an apply succeed that waits for this generation of a Deployment.
func (s *site) rollOut(t *testing.T, l *harness.Live, name string, generation int64) {
	t.Helper()
	l.AwaitLong(t, "the Deployment is written", func() bool { return s.metaOf(t, deployment, name).Generation == generation })
	s.setStatus(t, deployment, name, podsReady)
	if o := l.Finish(t); o.Code != 0 {
		t.Fatal(o)
	}
}

func (s *site) wantNoDependent(t *testing.T) {
	t.Helper()
	if len(s.world(t)) > 0 {
		t.Fatal("the apply has gone on without its workload")
	}
}

func TestResumedApplyWaitsForEachKindOfWorkload(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		all := []workload{deployment, statefulSet, daemonSet, job, claim, pod, service, ingress}
		more := map[workload]string{job: `timeouts { create = "10m" }`, ingress: "wait_for_load_balancer = true", pod: `target_state = ["Succeeded"]`}
		root := dependent(all...) + `resource "terraform_data" "ip" { input = kubernetes_service_v1.a.status[0].load_balancer[0].ingress[0].ip }`
		for _, w := range all {
			root += w.declare(more[w])
		}
		s := newWorkloadSite(t, runtime, root)
		approved := s.approve(t)
		s.startWaiting(t, len(all), approved...).KillPod(t)

		o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, approved...)...)
		harness.CheckText(t, o.LastLine(), []string{"list customresourcedefinitions"})
		s.allowStatus(t)
		l := s.Start(t, "apply", approved...)
		for _, w := range all {
			awaitLog(t, l, w.address()+" (")
		}
		last := statefulSet // the log sorts it last, so a list that begins with it has no other workload
		for _, w := range all {
			if w != last {
				s.setStatus(t, w, "one", w.ready)
			}
		}
		awaitLog(t, l, `resources="`+last.address())
		s.wantNoDependent(t)
		s.setStatus(t, last, "one", last.ready)
		if o := l.Finish(t); o.Code != 0 || o.Result.Changes.Destroy > 0 {
			t.Fatalf("want that the apply keeps the workloads, and succeeds\n%s", o)
		}
		s.wantConverged(t, 1)
	})
}

func TestOldDeploymentOutlivesASuccessorThatTimesOut(t *testing.T) {
	t.Parallel()
	for op, code := range map[string]int{"apply": result.ExitFailed, "recover": 0} {
		if op == "recover" && testing.Short() {
			continue
		}
		t.Run(op, func(t *testing.T) {
			s := newWorkloadSite(t, tools.EitherRuntime(t)[0], deployment.declare("timeouts { create = \"15s\" }\nlifecycle { create_before_destroy = true }"))
			s.rollOut(t, s.Start(t, "apply"), "one", 1)
			s.Write(t, "terraform.tfvars.json", `{"name": "two"}`)
			approved := s.approve(t)
			s.startWaiting(t, 1, approved...).KillPod(t)
			successor := s.metaOf(t, deployment, "two").UID

			o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
			harness.CheckText(t, o.Result.Error.Resources[0].Summary, []string{"check that the new one works"})
			s.allowStatus(t)
			s.Must(t, code, op, map[string][]string{"apply": approved}[op]...)
			s.Must(t, result.ExitPerson, "apply", approved...)
			if s.metaOf(t, deployment, "one").UID == "" || s.metaOf(t, deployment, "two").UID != successor {
				t.Error("a Deployment was deleted")
			}
			if o := s.Must(t, 0, "plan", "--plan-key-file", s.PlanKey(t)); o.Result.Plan.Hash == "" || o.Result.Plan.Replace != 1 {
				t.Errorf("want a plan that replaces the successor, and can be approved\n%s", o)
			}
		})
	}
}

func TestFailedJobIsNotRunAgainUnasked(t *testing.T) {
	t.Parallel()
	for _, end := range tools.Sample(t, []string{"stopped", "killed"}) {
		t.Run(end, func(t *testing.T) {
			s := newWorkloadSite(t, tools.EitherRuntime(t)[0], job.declare("")+dependent(job))
			s.allowStatus(t)
			var flags []string
			if end == "stopped" {
				flags = s.approve(t)
			}
			l := s.startWaiting(t, 1, flags...)
			first := s.metaOf(t, job, "one").UID
			if end == "stopped" {
				l.Signal(t, syscall.SIGTERM)
			} else {
				l.KillPod(t)
			}
			s.setStatus(t, job, "one", jobFailed)
			l.Finish(t)

			o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, flags...)...)
			harness.CheckText(t, o.LastLine(), []string{"it has failed", "untaint " + job.address()})
			s.wantNoDependent(t)
			s.Must(t, 0, "exec", "--backed-up", "--", "untaint", job.address())
			if s.metaOf(t, job, "one").UID != first {
				t.Error("the Job was run again")
			}
		})
	}
}

// The plans are encrypted, so that only the runtime can read the status from one.
func TestResumedApplyWaitsForAStoppedUpdate(t *testing.T) {
	t.Parallel()
	s := newWorkloadSite(t, tools.Default(t, "tofu").Runtime, deployment.declare("")+`
terraform {
  encryption {
    key_provider "pbkdf2" "a" {
      passphrase = "sixteen characters or more"
      iterations = 200000
    }
    method "aes_gcm" "a" { keys = key_provider.pbkdf2.a }
    plan { method = method.aes_gcm.a }
  }
}`)
	s.allowStatus(t)
	s.rollOut(t, s.Start(t, "apply"), "one", 1)
	s.Write(t, "after.tf", dependent(deployment))
	approved := s.approve(t, "--var", "image=second", "--stop-timeout", harness.StopBudget.String())
	l := s.Start(t, "apply", approved...)
	l.AwaitLong(t, "the update waits", func() bool { return s.metaOf(t, deployment, "one").Generation == 2 })
	l.Signal(t, syscall.SIGTERM)
	l.Finish(t)

	l = s.Start(t, "apply", s.nextJob(t, approved...)...)
	awaitLog(t, l, waiting)
	s.wantNoDependent(t)
	s.rollOut(t, l, "one", 2)
	s.wantConverged(t, 1)
}

func TestStuckDeploymentHoldsUpNeitherAFixNorADestroy(t *testing.T) {
	t.Parallel()
	stuck := func(t *testing.T) *site {
		s := newWorkloadSite(t, tools.EitherRuntime(t)[0], deployment.declare(""))
		s.allowStatus(t)
		s.startWaiting(t, 1).KillPod(t)
		return s
	}
	t.Run("fix", func(t *testing.T) {
		s := stuck(t)
		s.rollOut(t, s.Start(t, "apply", s.nextJob(t, "--var", "image=second")...), "one", 2)
	})
	t.Run("destroy", func(t *testing.T) {
		s := stuck(t)
		s.Must(t, 0, "destroy", s.nextJob(t)...)
		if s.metaOf(t, deployment, "one").UID != "" {
			t.Error("the Deployment is left")
		}
	})
}

func TestDeploymentThatIsDeletedDuringTheWaitIsAQuestion(t *testing.T) {
	t.Parallel()
	s := newWorkloadSite(t, tools.EitherRuntime(t)[0], deployment.declare("")+dependent(deployment))
	s.allowStatus(t)
	s.startWaiting(t, 1).KillPod(t)
	l := s.Start(t, "apply", s.nextJob(t)...)
	awaitLog(t, l, waiting)
	if err := s.kube.Server.Clientset().AppsV1().Deployments(s.kube.Object.Namespace).Delete(t.Context(), "one", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if o := l.Finish(t); o.Code != result.ExitPerson {
		t.Error(o)
	}
	s.wantNoDependent(t)
}

func TestResumedApplyWaitsAfterARecoveryThatCouldNot(t *testing.T) {
	t.Parallel()
	s := newWorkloadSite(t, tools.Default(t, "terraform").Runtime, deployment.declare("")+dependent(deployment))
	approved := s.approve(t)
	s.startWaiting(t, 1, approved...).KillPod(t)
	s.Must(t, 0, "recover", s.nextJob(t)...)
	s.allowStatus(t)
	l := s.Start(t, "apply", approved...)
	awaitLog(t, l, waiting)
	s.wantNoDependent(t)
	s.rollOut(t, l, "one", 1)
	s.wantConverged(t, 1)
}
