//go:build matrix && torture

package replay

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// studio is a root in which a real runtime works.
type studio struct {
	*testing.T
	Recording
	name, runtime, dir string
	env                []string
}

func newStudio(t *testing.T, name, runtime, mirror string, env ...string) *studio {
	s := &studio{T: t, name: name, runtime: tools.Default(t, runtime).Path, dir: t.TempDir()}
	s.env = append(env, "PATH="+os.Getenv("PATH"), "HOME="+s.dir, "CHECKPOINT_DISABLE=1")
	root, err := files.ReadFile("testdata/" + name + ".tf")
	must(t, err)
	s.write("main.tf", string(root))
	s.run(0, "init", "-plugin-dir", mirror)
	return s
}

func (s *studio) write(name, text string) {
	path := filepath.Join(s.dir, name)
	must(s, os.MkdirAll(filepath.Dir(path), 0o700))
	must(s, os.WriteFile(path, []byte(text), 0o600))
}

func (s *studio) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(s.Context(), s.runtime, args...)
	c.Dir, c.Env, c.Stderr = s.dir, s.env, s.Output()
	return c
}

func (s *studio) run(code int, args ...string) []byte {
	s.Helper()
	c := s.command(args...)
	out, err := c.Output()
	if c.ProcessState.ExitCode() != code {
		s.Fatalf("%v: want exit code %d: %v\n%s", args, code, err, out)
	}
	return out
}

func (s *studio) firstDay() {
	s.run(0, "apply", "-auto-approve", "-var", "day=1")
	s.State = s.run(0, "state", "pull")
	s.write("terraform.tfvars", "day = 2")
	s.Graph = string(s.run(0, "graph", "-type=plan"))
}

func (s *studio) plan() json.RawMessage {
	s.run(0, "plan", "-out", "plan")
	return s.run(0, "show", "-json", "plan")
}

func (s *studio) secondDay() {
	s.Before = s.plan()
	s.run(0, "apply", "plan")
	s.After = s.plan()
}

func (s *studio) save() {
	text, err := json.Marshal(s.Recording)
	must(s, err)
	must(s, os.WriteFile("testdata/"+s.name+".json.gz", tfstate.Compress(text), 0o644))
}

func TestRecordAWS(t *testing.T) {
	t.Parallel()
	s := newStudio(t, "aws", "tofu", tools.AWS(t), mototest.Start(t).Env()...)
	var code strings.Builder
	must(t, zip.NewWriter(&code).Close())
	s.write("code.zip", code.String())
	s.firstDay()
	s.secondDay()
	s.save()
}

// namespacedAccess returns the variable that gives a provider all rights in the namespace default, and no others.
func namespacedAccess(t *testing.T, server *kubetest.Server) string {
	all := []string{"*"}
	return "KUBE_CONFIG_PATH=" + server.Kubeconfig(t, "default", []rbacv1.PolicyRule{{APIGroups: all, Resources: all, Verbs: all}})
}

// The events are those of a lookup of the Deployment's status that the cluster forbids.
func TestRecordKubernetes(t *testing.T) {
	t.Parallel()
	server := kubetest.Start(t)
	bindings := server.Clientset().RbacV1().ClusterRoleBindings()
	_, err := bindings.Create(t.Context(), &rbacv1.ClusterRoleBinding{ // a manifest needs cluster-wide rights
		Name:     "studio",
		RoleRef:  rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts"}},
	}, metav1.CreateOptions{})
	must(t, err)
	s := newStudio(t, "kubernetes", "terraform", tools.Providers(t), namespacedAccess(t, server))
	s.firstDay()
	s.secondDay()
	must(t, bindings.Delete(t.Context(), "studio", metav1.DeleteOptions{}))
	s.write("lookups.tf.json", `{"data": {"kubernetes_resource": {"captf_recovery_0":
		{"api_version": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop", "namespace": "default"}}}}}`)
	s.Events = string(s.run(1, "plan", "-json", "-target", "data.kubernetes_resource.captf_recovery_0"))
	s.save()
}

// The events are those of the apply that follows the release of Helm's lock.
func TestRecordHelm(t *testing.T) {
	t.Parallel()
	server := kubetest.Start(t)
	secrets := server.Clientset().CoreV1().Secrets("default")
	setStatus := func(revision, status string) *corev1.Secret {
		secret, err := secrets.Get(t.Context(), "sh.helm.release.v1.shop."+revision, metav1.GetOptions{})
		must(t, err)
		release, err := tfstate.Decompress(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(secret.Data["release"])))
		must(t, err)
		release = regexp.MustCompile(`"status":"[a-z-]+"`).ReplaceAll(release, []byte(`"status":"`+status+`"`))
		secret.Data["release"] = base64.StdEncoding.AppendEncode(nil, tfstate.Compress(release))
		secret.Labels["status"] = status
		secret, err = secrets.Update(t.Context(), secret, metav1.UpdateOptions{})
		must(t, err)
		return secret
	}
	s := newStudio(t, "helm", "tofu", tools.Clouds(t), namespacedAccess(t, server))
	s.write("shop/templates/all.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}}")
	s.write("shop/Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}")
	s.firstDay()
	s.write("shop/Chart.yaml", "{apiVersion: v2, name: shop, version: 2.0.0}")
	s.secondDay()

	// This is what a kill during that upgrade leaves.
	s.write("terraform.tfstate", string(s.State))
	var err error
	s.Revisions, err = json.Marshal([]*corev1.Secret{setStatus("v1", "deployed"), setStatus("v2", "pending-upgrade")})
	must(t, err)

	s.Locked = s.plan()
	setStatus("v2", "failed")
	s.Events = string(s.run(1, "apply", "-json", "plan"))
	s.run(0, "apply", "-auto-approve")
	s.After = s.plan()
	s.save()
}

// The events are those of an apply that is stopped during its action, and exits with 0.
func TestRecordAction(t *testing.T) {
	t.Parallel()
	s := newStudio(t, "action", "terraform", tools.Providers(t))
	s.firstDay()
	s.Before = s.plan()
	var events strings.Builder
	apply := s.command("apply", "-json", "plan")
	apply.Stdout = &events
	must(t, apply.Start())
	for begun := false; !begun; time.Sleep(50 * time.Millisecond) {
		begun, _ = workdir.Exists(filepath.Join(s.dir, "begun"))
	}
	must(t, apply.Process.Signal(os.Interrupt))
	must(t, apply.Wait())
	s.Events = events.String()
	s.After = s.plan()
	s.save()
}
