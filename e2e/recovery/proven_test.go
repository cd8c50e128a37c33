//go:build matrix

package recovery

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// provenRoot has values that no import reads, and marks of sensitivity, of which one is inside the provider's own.
const provenRoot = `
variable "password" {
  default   = "hunter2hunter2"
  sensitive = true
}
resource "kubernetes_secret_v1" "login" {
  metadata {
    namespace = local.namespace
    name      = "login"
  }
  data = { user = "shop", password = var.password }
}
resource "kubernetes_job_v1" "migration" {
  metadata {
    namespace = local.namespace
    name      = "migration"
  }
  spec {` + podTemplate + `
  }
  wait_for_completion = false
  timeouts { create = "10m" }
  lifecycle { replace_triggered_by = [kubernetes_secret_v1.login] }
}
resource "kubernetes_deployment_v1" "shop" {
  metadata {
    namespace = local.namespace
    name      = "shop"
  }
  spec {
    selector { match_labels = { app = "shop" } }
    template {
      metadata {
        labels      = { app = "shop" }
        annotations = { "cluster-autoscaler.kubernetes.io/safe-to-evict" = "true" }
      }
      spec {
        container {
          name  = "shop"
          image = "shop"
          args  = ["--password", var.password]
          resources { limits = { cpu = "0.5" } }
        }
      }
    }
  }
  wait_for_rollout = false
}
resource "kubernetes_ingress_v1" "a" {
  metadata {
    namespace = local.namespace
    name      = "one"
    annotations = {
      "alb.ingress.kubernetes.io/scheme"        = "internal"
      "alb.ingress.kubernetes.io/auth-idp-oidc" = var.password
    }
  }
  spec {
    rule { host = "shop.test" }
  }
  wait_for_load_balancer = true
  depends_on             = [kubernetes_job_v1.migration, kubernetes_deployment_v1.shop]
}`

func (s *site) patchIngress(t *testing.T, metadata string) {
	ingresses := s.kube.Server.Clientset().NetworkingV1().Ingresses(s.kube.Object.Namespace)
	patch := []byte(`{"metadata": ` + metadata + `}`)
	_, err := ingresses.Patch(t.Context(), "one", types.MergePatchType, patch, metav1.PatchOptions{})
	must(t, err)
}

func TestProvenObjectsNeedNoUpdate(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newWorkloadSite(t, runtime, provenRoot)
		var writes atomic.Int32
		s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
			isObject := strings.Contains(r.URL.Path, "/apis/") && !strings.Contains(r.URL.Path, "/leases")
			if r.Method != http.MethodGet && (isObject || strings.HasSuffix(r.URL.Path, "/login")) {
				writes.Add(1)
			}
			server.ServeHTTP(w, r)
		})
		s.allowStatus(t)
		s.startWaiting(t, 4).KillPod(t)
		s.setStatus(t, ingress, "one", hasBalancer)
		s.patchIngress(t, `{"finalizers": ["ingress.k8s.aws/resources"], "annotations": {"ingress.kubernetes.io/backends": "a"}}`)
		before := writes.Load()
		o := s.Must(t, 0, "apply", s.nextJob(t)...)
		harness.WantChanges(t, o, result.Changes{})
		if meta := s.metaOf(t, ingress, "one"); writes.Load() != before || len(meta.Finalizers) != 1 || len(meta.Annotations) != 3 {
			t.Errorf("the retry has made %d writes, and the Ingress has %+v\n%s", writes.Load()-before, meta, o)
		}
	})
}

// The marks come from the saved plan's own format, so this runs on every release.
func TestMendedObjectsKeepTheirSecretsAndShowAChange(t *testing.T) {
	t.Parallel()
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			s := newWorkloadSite(t, release.Runtime, strings.Replace(provenRoot, "balancer = true", "balancer = false", 1))
			s.Write(t, "pause.tf", `resource "terraform_data" "pause" {
  depends_on = [kubernetes_ingress_v1.a]
  provisioner "local-exec" { command = "test -e `+s.Files+`/go || sleep 600" }
}`)
			l := s.Start(t, "apply")
			l.AwaitLong(t, "the creates have ended", func() bool { return harness.RestsAt(s.kube.Journal(t), "terraform_data.pause") })
			l.KillPod(t)
			harness.Overwrite(t, s.Files+"/go", "")
			s.patchIngress(t, `{"annotations": {"alb.ingress.kubernetes.io/scheme": "internet-facing"}}`)

			s.Must(t, 0, "recover", s.nextJob(t)...)
			plan := checkOut(t, s.Fixture, "terraform.tfstate", string(s.kube.State(t))).run(t, "plan", "-destroy")
			if strings.Contains(plan, "hunter2") || !strings.Contains(plan, "auth-idp-oidc") {
				t.Errorf("want a plan that has the annotation, and no password\n%s", plan)
			}
			o := s.Must(t, 0, "apply")
			scheme := s.metaOf(t, ingress, "one").Annotations["alb.ingress.kubernetes.io/scheme"]
			if c := o.Result.Changes; scheme != "internal" || c.Change != 1 || c.Destroy != 0 {
				t.Errorf("want only the update of the Ingress, whose scheme is %s\n%s", scheme, o)
			}
		})
	}
}
