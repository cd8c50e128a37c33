package compat

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestUnattended leaves three stacks. Two pods of a plain Job have been killed in "plain", and the second has left the
// lock. An update of "doubted" may not have sent its secret. "old" is forgotten. It needs root, for the pods' namespaces.
func TestUnattended(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=tofu", "CAPTF_PROVIDERS="+tools.Mirror(t)), kubetest.Shared(t)}
	p.namespace(p.server, "launched")

	p.write("plain/main.tf", `
resource "terraform_data" "gated" {
  provisioner "local-exec" { command = "[ -z \"$BEGAN\" ] || { touch \"$BEGAN\"; sleep 600; }" }
}
`)
	p.grantRunnerRules()
	p.killInPod("plain-first")
	p.killInPod("plain-second")

	p.write("root/main.tf", `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "n" { type = number }
variable "path" { type = string }
resource "probe_file" "secret" {
  path    = var.path
  content = sensitive("text-${var.n}")
  fail    = var.n == 1 ? "update" : null
}
`)
	root := " -f root --var path=" + p.path("secret")
	p.finish(0, p.detach("apply doubted --image stock --var n=0"+root))
	next := " doubted --var n=1" + root
	apply := "apply" + next + " --approve " + p.finish(0, p.detach("plan"+next)).Plan.Hash
	p.finish(result.ExitFailed, p.detach(apply))
	p.write("secret", "text-1") // so the next plan lacks that change
	p.finish(result.ExitPerson, p.detach(apply))

	p.finish(0, p.detach("apply old --image stock -f plain"))
	p.run(0, "captf state forget old -n launched --yes")

	p.dump("launched")
	p.ask("captf history doubted -n launched -o json")
	p.pack("unattended.tar.gz", "objects.json", "plain")
}

func (p person) grantRunnerRules() {
	api, meta := p.server.Clientset().RbacV1(), metav1.ObjectMeta{Name: "captf-runner"}
	_, err := api.Roles("launched").Create(p.t.Context(), &rbacv1.Role{ObjectMeta: meta, Rules: p.server.RunnerRules()}, metav1.CreateOptions{})
	check(p.t, err)
	binding := &rbacv1.RoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{Kind: "Role", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "launched", Name: meta.Name}},
	}
	_, err = api.RoleBindings("launched").Create(p.t.Context(), binding, metav1.CreateOptions{})
	check(p.t, err)
}

// killInPod runs an apply with the host name and the token of a new pod, kills it in its provisioner, and deletes the pod.
func (p person) killInPod(name string) {
	t, ctx, api := p.t, p.t.Context(), p.server.Clientset().CoreV1()
	spec := corev1.PodSpec{ServiceAccountName: "captf-runner", Containers: []corev1.Container{{Name: "runner", Image: "stock"}}}
	pod, err := api.Pods("launched").Create(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec}, metav1.CreateOptions{})
	check(t, err)
	request := &authenticationv1.TokenRequest{}
	request.Spec.BoundObjectRef = &authenticationv1.BoundObjectReference{APIVersion: "v1", Kind: "Pod", Name: name, UID: pod.UID}
	request, err = api.ServiceAccounts("launched").CreateToken(ctx, "captf-runner", request, metav1.CreateOptions{})
	check(t, err)
	account := p.server.ServiceAccountDir(t, "launched", nil)
	check(t, os.WriteFile(filepath.Join(account, "token"), []byte(request.Status.Token), 0o600))

	const mount = `hostname "$1" && mount -t tmpfs none /var/run && mkdir -p /var/run/secrets/kubernetes.io &&
		ln -s "$2" /var/run/secrets/kubernetes.io/serviceaccount && shift 2 && exec "$@"`
	runner := p.command("captf-runner run --op apply --stack plain --root plain --pass-env BEGAN --workdir " + name + " --result " + name + ".json")
	cmd := exec.Command("unshare", append([]string{"--uts", "--mount", "--pid", "--mount-proc", "--kill-child", "sh", "-c", mount, "sh", name, account}, runner.Args...)...)
	host, port, err := net.SplitHostPort(strings.TrimPrefix(p.server.Config().Host, "https://"))
	check(t, err)
	began := p.path(name + ".began")
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, os.Stdout, os.Stderr
	cmd.Env = append(runner.Env, "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port, "BEGAN="+began, "KUBECONFIG=")
	check(t, cmd.Start())
	for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(time.Second) {
		if _, err = os.Stat(began); err == nil {
			break
		}
	}
	check(t, cmd.Process.Kill())
	_ = cmd.Wait()
	check(t, err)
	check(t, api.Pods("launched").Delete(ctx, name, metav1.DeleteOptions{}))
}
