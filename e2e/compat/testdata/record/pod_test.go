package compat

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const page = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "page" {
  path    = %q
  content = %q
  delay   = %q
}
`

func (f fleet) grantRunnerRules() {
	api, meta := f.server.Clientset().RbacV1(), metav1.ObjectMeta{Name: "captf-runner"}
	_, err := api.Roles("fleet").Create(f.t.Context(), &rbacv1.Role{ObjectMeta: meta, Rules: f.server.RunnerRules()}, metav1.CreateOptions{})
	check(f.t, err)
	binding := &rbacv1.RoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{Kind: "Role", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "fleet", Name: meta.Name}},
	}
	_, err = api.RoleBindings("fleet").Create(f.t.Context(), binding, metav1.CreateOptions{})
	check(f.t, err)
}

// runInPod runs an operation with the host name and the token of a new pod.
func (f fleet) runInPod(code int, name, op string, flags ...string) {
	t, ctx, api := f.t, f.t.Context(), f.server.Clientset().CoreV1()
	spec := corev1.PodSpec{ServiceAccountName: "captf-runner", Containers: []corev1.Container{{Name: "runner", Image: "stock"}}}
	pod, err := api.Pods("fleet").Create(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec}, metav1.CreateOptions{})
	check(t, err)
	request := &authenticationv1.TokenRequest{}
	request.Spec.BoundObjectRef = &authenticationv1.BoundObjectReference{APIVersion: "v1", Kind: "Pod", Name: name, UID: pod.UID}
	request, err = api.ServiceAccounts("fleet").CreateToken(ctx, "captf-runner", request, metav1.CreateOptions{})
	check(t, err)
	account := f.server.ServiceAccountDir(t, "fleet", nil)
	check(t, os.WriteFile(filepath.Join(account, "token"), []byte(request.Status.Token), 0o600))

	const mount = `hostname "$1" && mount -t tmpfs none /var/run && mkdir -p /var/run/secrets/kubernetes.io &&
		ln -s "$2" /var/run/secrets/kubernetes.io/serviceaccount && shift 2 && exec "$@"`
	runner := f.command("captf-runner run --op " + op + " --stack plain --root root --workdir " + name + " --result " + name + ".json " + strings.Join(flags, " "))
	cmd := exec.Command("unshare", append([]string{"--uts", "--mount", "--pid", "--mount-proc", "--kill-child", "sh", "-c", mount, "sh", name, account}, runner.Args...)...)
	host, port, err := net.SplitHostPort(strings.TrimPrefix(f.server.Config().Host, "https://"))
	check(t, err)
	cmd.Dir, cmd.Stdout, cmd.Stderr = f.dir, os.Stdout, os.Stderr
	cmd.Env = append(runner.Env, "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port, "KUBECONFIG=")
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%s: %v, want exit %d", name, err, code)
	}
	check(t, api.Pods("fleet").Delete(ctx, name, metav1.DeleteOptions{}))
}
