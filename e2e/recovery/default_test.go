//go:build matrix

package recovery

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/s3test"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// The runs of this file have no flag about recovery, and save checkpoints as a Job does.

// newShippedSite gives the runner and the provider one account, with the shipped Role plus what the provider needs. For
// each create it calls hold, once the server has made the object. If that returns true, the answer never comes.
func newShippedSite(t *testing.T, runtime tools.Runtime, root string, hold func() bool) *site {
	s := newSite(t, runtime, root)
	s.Env = append(s.Env, "CAPTF_CHECKPOINT=")
	server := s.kube.Server.Forward(t)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			server.ServeHTTP(w, r)
			return
		}
		answer := httptest.NewRecorder()
		server.ServeHTTP(answer, r)
		if hold() {
			<-r.Context().Done()
			return
		}
		w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w)
	}))
	t.Cleanup(proxy.Close)
	rules := append(s.kube.Server.RunnerRules(), rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps", "secrets"}, Verbs: []string{"get", "create", "patch", "delete"}})
	s.kube.Kubeconfig = s.kube.Server.Kubeconfig(t, s.kube.Object.Namespace, rules)
	s.Write(t, "site_override.tf", fmt.Sprintf(`provider "kubernetes" { config_path = %q }`, kubetest.Redirect(t, s.kube.Kubeconfig, proxy.URL, proxy.Certificate())))
	return s
}

func secretWith(resource, metadata, more string) string {
	return fmt.Sprintf(`
resource "kubernetes_secret_v1" %q {
  metadata {
    namespace = local.namespace
    labels    = { test = "yes" }
    %s
  }
  %s
}`, resource, metadata, more)
}

// passwords returns the value of each Secret of secretWith, by its name.
func (s *site) passwords(t *testing.T) map[string]string {
	list, err := s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "test"})
	must(t, err)
	all := map[string]string{}
	for _, secret := range list.Items {
		all[secret.Name] = string(secret.Data["password"])
	}
	return all
}

// allowPriorityClasses lets the site's accounts manage a kind that has no namespace.
func (s *site) allowPriorityClasses(t *testing.T) {
	api, meta := s.kube.Server.Clientset().RbacV1(), metav1.ObjectMeta{Name: s.kube.Object.Namespace}
	rule := rbacv1.PolicyRule{APIGroups: []string{"scheduling.k8s.io"}, Resources: []string{"priorityclasses"}, Verbs: []string{"get", "create"}}
	_, err := api.ClusterRoles().Create(t.Context(), &rbacv1.ClusterRole{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{rule}}, metav1.CreateOptions{})
	must(t, err)
	_, err = api.ClusterRoleBindings().Create(t.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: meta.Name},
		Subjects: []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + meta.Name}},
	}, metav1.CreateOptions{})
	must(t, err)
}

func TestUnansweredCreatesAreProvenWithTheShippedRole(t *testing.T) {
	t.Parallel()
	root := configMaps("named", 2, "name", "a", "") + `
resource "kubernetes_priority_class_v1" "a" {
  metadata { name = local.namespace }
  value = 1
}`
	var made atomic.Int32
	s := newShippedSite(t, tools.EitherRuntime(t)[0], root, func() bool { return made.Add(1) <= 3 })
	s.allowPriorityClasses(t)
	l := s.Start(t, "apply")
	l.Await(t, "the journal rests in the creates", func() bool {
		return made.Load() == 3 && harness.RestsAt(s.kube.Journal(t), "kubernetes_priority_class_v1.a")
	})
	maps := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace)
	twin, err := maps.Get(t.Context(), "a-1", metav1.GetOptions{})
	must(t, err)
	must(t, maps.Delete(t.Context(), twin.Name, metav1.DeleteOptions{}))
	twin.ObjectMeta = metav1.ObjectMeta{Name: twin.Name}
	_, err = maps.Create(t.Context(), twin, metav1.CreateOptions{FieldManager: "kubectl-create"})
	must(t, err)
	l.KillPod(t)

	o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
	if asked := o.Result.Error.Resources; len(asked) != 1 || asked[0].Address != "kubernetes_config_map_v1.named[1]" {
		t.Fatalf("want a question about kubectl's object alone\n%s", o)
	}
	must(t, maps.Delete(t.Context(), twin.Name, metav1.DeleteOptions{}))
	harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{Add: 1})
	s.wantConverged(t, 2)
}

// The journal is busy at the kill, so the retry has to look for each create that is left.
func TestRetryWithManyCreatesLeft(t *testing.T) {
	t.Parallel()
	for name, n := range map[string]int{"small": 50, "large": 500} {
		t.Run(name, func(t *testing.T) {
			root := configMaps("first", n, "name", "a", "") + configMaps("second", n, "name", "b", "depends_on = [kubernetes_config_map_v1.first]")
			var made atomic.Int32
			s := newShippedSite(t, tools.EitherRuntime(t)[0], root, func() bool { made.Add(1); return false })
			s.Timeout *= 10
			l := s.Start(t, "apply")
			l.AwaitLong(t, "three objects exist", func() bool { return made.Load() >= 3 })
			l.KillPod(t)
			s.Must(t, 0, "apply", s.nextJob(t)...)
			s.wantConverged(t, 2*n)
		})
	}
}

func TestRetryDoesNotGiveTwoHoldersDifferentPasswords(t *testing.T) {
	t.Parallel()
	const first = "kubernetes_secret_v1.first"
	const after = "\ndepends_on = [" + first + ", terraform_data.pause]"
	// killBetween kills an apply that has made the first Secret.
	killBetween := func(t *testing.T, runtime tools.Runtime, root string, flags ...string) *site {
		s := newShippedSite(t, runtime, root, func() bool { return false })
		goOn := filepath.Join(s.Files, "go")
		s.Write(t, "pause.tf", `resource "terraform_data" "pause" {
  depends_on = [`+first+`]
  provisioner "local-exec" { command = "test -e `+goOn+` || sleep 600" }
}`)
		l := s.Start(t, "apply", flags...)
		l.AwaitLong(t, "the first Secret exists", func() bool { return harness.RestsAt(s.kube.Journal(t), "terraform_data.pause") })
		l.KillPod(t)
		harness.Overwrite(t, goOn, "")
		return s
	}
	wantEqual := func(t *testing.T, s *site) {
		if all := s.passwords(t); all["first"] == "" || all["first"] != all["second"] {
			t.Errorf("the passwords are %v", all)
		}
	}

	t.Run("write-only", func(t *testing.T) {
		const data = "data_wo = { password = ephemeral.random_password.p.result }\ndata_wo_revision = var.revision"
		s := killBetween(t, tools.EitherRuntime(t)[0], `variable "revision" { default = 1 }
ephemeral "random_password" "p" { length = 20 }`+secretWith("first", `name = "first"`, data)+secretWith("second", `name = "second"`, data+after), "--checkpoint")
		// Without a saved state the retry imports the first Secret and sends it the password again.
		if o := s.Run(t, "apply", s.nextJob(t)...); o.Code != 0 {
			harness.CheckText(t, o.LastLine(), []string{"raise the version of that write-only argument"})
			s.Must(t, 0, "apply", "--var", "revision=2")
		}
		wantEqual(t, s)
	})

	t.Run("ignore_changes", func(t *testing.T) {
		const data = "data = { password = random_password.p.result }"
		s := killBetween(t, oldTerraform(t), `resource "random_password" "p" { length = 20 }`+
			secretWith("first", `name = "first"`, data+"\nlifecycle { ignore_changes = [data] }")+secretWith("second", `name = "second"`, data+after))
		o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
		must(t, s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).Delete(t.Context(), "first", metav1.DeleteOptions{}))
		harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--dismiss", first)
		s.Must(t, 0, "apply")
		wantEqual(t, s)
	})
}

// oldTerraform saves no checkpoint within the first 20 seconds.
func oldTerraform(t *testing.T) tools.Runtime {
	all := tools.Releases(t)
	i := slices.IndexFunc(all, func(r tools.Release) bool { return r.String() == "terraform-1.5.7" })
	if i < 0 {
		t.Fatal("make matrix installs Terraform 1.5.7")
	}
	return all[i].Runtime
}

func TestRetryAsksAboutARolloutThatItMayNotRead(t *testing.T) {
	t.Parallel()
	for _, change := range []string{"create", "update"} {
		t.Run(change, func(t *testing.T) {
			t.Parallel()
			s := newWorkloadSite(t, tools.EitherRuntime(t)[0], deployment.declare(""))
			var l *harness.Live
			if change == "update" {
				s.rollOut(t, s.Start(t, "apply"), "one", 1)
				s.Write(t, "terraform.tfvars.json", `{"image": "second"}`)
			}
			s.Write(t, "after.tf", dependent(deployment))
			if change == "update" {
				l = s.Start(t, "apply")
				l.AwaitLong(t, "the update waits", func() bool { return s.metaOf(t, deployment, "one").Generation == 2 && s.hasCutOff(t) })
			} else {
				l = s.startWaiting(t, 1)
			}
			l.KillPod(t)

			s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
			o := s.Must(t, result.ExitPerson, "apply")
			harness.CheckText(t, o.LastLine(), []string{"cannot be read", "--dismiss " + deployment.address()})
			s.wantNoDependent(t)
			s.allowStatus(t)
			s.setStatus(t, deployment, "one", podsReady)
			s.Must(t, 0, "apply")
			s.wantConverged(t, 1)
		})
	}
}

func (s *site) hasCutOff(t *testing.T) bool {
	list, err := s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: approval.CutOffLabel})
	must(t, err)
	return len(list.Items) > 0
}

// The state in S3 keeps the old object, whose ID the new one has too.
func TestKillInTheProvisionerOfAReplacementThatKeepsItsName(t *testing.T) {
	t.Parallel()
	s := newSite(t, oldTerraform(t), "")
	const at = "kubernetes_config_map_v1.named[0]"
	log, goOn := filepath.Join(s.Files, "log"), filepath.Join(s.Files, "go")
	s.Write(t, "main.tf", configMaps("named", 1, "name", "a",
		`provisioner "local-exec" { command = "test -e `+goOn+` || sleep 600; echo done >>`+log+`" }`))
	b := s.moveToBucket(t)
	s.Write(t, "backend.tf", fmt.Sprintf(`terraform {
  backend "s3" {
    bucket                      = "states"
    key                         = "state"
    region                      = "us-east-1"
    endpoint                    = %q
    force_path_style            = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
  }
}`, s3test.Start(t, filepath.Dir(b.objects))))
	harness.Overwrite(t, goOn, "")
	s.Must(t, 0, "apply")
	harness.Remove(t, goOn)
	l := s.Start(t, "apply", "--replace", at)
	l.Says(t, "Provisioning with")
	l.AwaitLong(t, "the journal rests in the provisioner", func() bool { return b.restsWith(t, at, 0) })
	l.KillPod(t)
	harness.Overwrite(t, goOn, "")

	s.Must(t, result.ExitPerson, "apply")
	harness.CheckText(t, s.Must(t, result.ExitPerson, "apply").Result.Error.Tail, []string{"taint"})
	s.Must(t, 0, "exec", "--", "taint", at)
	s.Must(t, 0, "apply")
	harness.WantFile(t, log, "done\ndone\n")
}
