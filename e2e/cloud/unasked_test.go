//go:build matrix

package cloud

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func hasCreated(r journal.Run, at string) bool {
	return slices.ContainsFunc(r.Entries, func(e journal.Entry) bool { return e.Address == at && e.Status == journal.Created })
}

// The route table of the second VPC is finished, but not saved.
func TestKillInsideANewVPCAndBucketAsksNothing(t *testing.T) {
	s := newSite(t, "terraform", provider+`
locals { tags = { Name = "held" } }
resource "aws_vpc" "a" {
  count      = 2
  cidr_block = "10.0.0.0/16"
}
resource "aws_default_security_group" "a" {
  vpc_id = aws_vpc.a[0].id
  tags   = local.tags
}
resource "aws_default_route_table" "a" {
  default_route_table_id = aws_vpc.a[0].default_route_table_id
  tags                   = local.tags
}
resource "aws_default_network_acl" "a" {
  default_network_acl_id = aws_vpc.a[0].default_network_acl_id
  tags                   = local.tags
}
resource "aws_default_route_table" "finished" { default_route_table_id = aws_vpc.a[1].default_route_table_id }
resource "aws_s3_bucket" "a" { bucket = "shop" }
resource "aws_s3_bucket_ownership_controls" "a" {
  bucket = aws_s3_bucket.a.id
  rule { object_ownership = "BucketOwnerPreferred" }
}`)
	approved := s.approve(t, "--checkpoint=false")
	release := s.cloud.Intercept(func(c mototest.Call) mototest.Fate {
		if strings.Contains(c.Body, "<OwnershipControls") {
			return mototest.Fate{Held: make(chan struct{})}
		}
		return mototest.Fate{Lost: c.Action == "CreateTags"}
	})
	s.killWhen(t, "four creates are held", func(r journal.Run) bool {
		return s.cloud.Held() == 4 && hasCreated(r, "aws_default_route_table.finished")
	}, approved...)
	release()
	o := s.Must(t, 0, "apply", s.nextJob(t, approved...)...)
	tagged := strings.Count(s.cloud.Query(t, "ec2", "Action=DescribeTags"), "<value>held<")
	if tagged != 3 || !strings.Contains(o.Stderr, "added by hand") {
		t.Errorf("%d objects have their tag, want 3 and a warning\n%s", tagged, o)
	}
	s.wantConverged(t, o, 2)
}

// holdingCluster leads to the API server. Until it is released, a write that contains "unsent" never arrives, and one
// that contains "unanswered" gets no answer.
type holdingCluster struct {
	server   http.Handler
	held     atomic.Int32
	released atomic.Bool
}

func (c *holdingCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	arrives := bytes.Contains(body, []byte("unanswered"))
	isMarked := arrives || bytes.Contains(body, []byte("unsent"))
	if !isMarked || c.released.Load() || r.URL.Query().Has("dryRun") {
		c.server.ServeHTTP(w, r)
		return
	}
	if arrives {
		c.server.ServeHTTP(httptest.NewRecorder(), r)
	}
	c.held.Add(1)
	<-r.Context().Done()
}

// useCluster configures the providers kubernetes and helm, with all rights on the test's API server.
func (s *site) useCluster(t *testing.T) *holdingCluster {
	t.Helper()
	namespace := s.kube.Object.Namespace
	binding := &rbacv1.ClusterRoleBinding{
		Name:     namespace,
		RoleRef:  rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + namespace}},
	}
	if _, err := s.kube.Server.Clientset().RbacV1().ClusterRoleBindings().Create(t.Context(), binding, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	s.Mirror = joinMirrors(t, tools.Clouds(t), tools.Providers(t))
	cluster := &holdingCluster{server: s.kube.Server.Forward(t)}
	proxy := httptest.NewTLSServer(cluster)
	t.Cleanup(proxy.Close)
	s.Write(t, "providers.tf", fmt.Sprintf(`
provider "kubernetes" { config_path = %[1]q }
provider "helm" { kubernetes = { config_path = %[1]q } }`, kubetest.Redirect(t, s.kube.Kubeconfig, proxy.URL, proxy.Certificate())))
	return cluster
}

// joinMirrors returns a mirror with links to the providers of others. A copy would take a gigabyte.
func joinMirrors(t *testing.T, mirrors ...string) string {
	joined := t.TempDir()
	for _, mirror := range mirrors {
		packages, err := fs.Glob(os.DirFS(mirror), "*/*/*/*/*") // host, namespace, type, version, platform
		must(t, err)
		for _, at := range packages {
			must(t, os.MkdirAll(filepath.Join(joined, filepath.Dir(at)), 0o755))
			must(t, os.Symlink(filepath.Join(mirror, at), filepath.Join(joined, at)))
		}
	}
	return joined
}

func TestKillOfManifestsAndReleasesInANewNamespaceAsksNothing(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newState(t, runtime.Name, "")
		cluster := s.useCluster(t)
		namespace := s.kube.Object.Namespace + "-new"
		s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
		s.Write(t, "chart/templates/all.yaml", `{apiVersion: v1, kind: ConfigMap, metadata: {name: "of-{{.Release.Name}}", labels: {app: shop}}}`)
		s.Write(t, "main.tf", `
resource "kubernetes_namespace_v1" "a" {
  metadata { name = "`+namespace+`" }
}
resource "kubernetes_manifest" "a" {
  for_each = toset(["unsent", "unanswered", "unsaved"])
  manifest = {
    apiVersion = "v1"
    kind       = "ConfigMap"
    metadata   = { name = each.key, namespace = kubernetes_namespace_v1.a.metadata[0].name, labels = { app = "shop" } }
  }
}
resource "helm_release" "a" {
  for_each  = toset(["unsent", "unanswered"])
  name      = each.key
  namespace = kubernetes_namespace_v1.a.metadata[0].name
  chart     = "./chart"
}`)
		approved := s.approve(t, "--checkpoint=false")
		s.killWhen(t, "four creates are held", func(r journal.Run) bool {
			return cluster.held.Load() == 4 && hasCreated(r, `kubernetes_manifest.a["unsaved"]`)
		}, approved...)
		cluster.released.Store(true)
		o := s.Must(t, 0, "apply", s.nextJob(t, approved...)...)
		made, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "app=shop"})
		if err != nil || len(made.Items) != 5 {
			t.Errorf("want five ConfigMaps: %v, %v\n%s", made, err, o)
		}
		s.wantOutputs(t, nil)
	})
}

// The provider and the server both fill in many values of these, and spell some differently.
func TestWorkloadsWithoutReceiptsInANewNamespaceAreFound(t *testing.T) {
	s := newState(t, tools.EitherRuntime(t)[0].Name, "")
	cluster := s.useCluster(t)
	const selector = `selector { match_labels = { app = "shop" } }`
	const template = `
template {
  metadata { labels = { app = "shop" } }
  spec {
    container {
      name  = "shop"
      image = "shop"
      resources { limits = { cpu = "0.5" } }
      port { container_port = 80 }
    }
  }
}`
	kinds := map[string]struct{ spec, wait string }{
		"deployment":   {selector + template, "wait_for_rollout = false"},
		"daemon_set":   {selector + template, "wait_for_rollout = false"},
		"stateful_set": {"service_name = \"shop\"\n" + selector + template, "wait_for_rollout = false"},
		"job":          {template, "wait_for_completion = false"},
		"cron_job":     {"schedule = \"@daily\"\njob_template {\nmetadata {}\nspec {" + template + "\n}\n}", ""},
		"service":      {"port { port = 80 }", ""},
	}
	s.Write(t, "main.tf", fmt.Sprintf("resource \"kubernetes_namespace_v1\" \"a\" {\n metadata { name = %q }\n}", s.kube.Object.Namespace+"-new"))
	for kind, body := range kinds {
		s.Write(t, kind+".tf", fmt.Sprintf(`
resource "kubernetes_%s_v1" "a" {
  for_each = toset(["unsent", "unanswered"])
  metadata {
    namespace = kubernetes_namespace_v1.a.metadata[0].name
    name      = each.key
  }
  spec {
    %s
  }
  %s
}`, kind, body.spec, body.wait))
	}
	s.killWhen(t, "all creates are held", func(journal.Run) bool { return int(cluster.held.Load()) == 2*len(kinds) }, "--parallelism=20")
	cluster.released.Store(true)
	if o := s.Must(t, 0, "apply", s.nextJob(t, "--guard-deletes", "--on-unknown=stop")...); o.Result.Recovery.Found != len(kinds) {
		t.Errorf("want that all unanswered ones are found\n%s", o)
	}
}
