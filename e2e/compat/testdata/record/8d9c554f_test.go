package compat

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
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

// fatalAction kills the runtime, which is the parent of its provider.
const fatalAction = `
action "local_command" "migrate" {
  config {
    command   = "sh"
    arguments = ["-c", "sleep 5; kill -9 $(cut -d' ' -f4 /proc/$PPID/stat)"]
  }
}
resource "terraform_data" "schema" {
  lifecycle {
    action_trigger {
      events  = [after_create]
      actions = [action.local_command.migrate]
    }
  }
}
`

// TestAsked leaves two stacks whose runtime was killed in an action. "plain" has three runs of plain Jobs, and an update
// that was cut off. The Workspace "asked" has a create that was cut off, and an untaken answer about the action.
// It needs root, for the pods' namespaces.
func TestAsked(t *testing.T) {
	mirror := t.TempDir()
	check(t, exec.Command("cp", "-rL", tools.Mirror(t)+"/.", tools.Providers(t)+"/.", mirror).Run())
	f := newFleet(newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=terraform", "CAPTF_PROVIDERS="+mirror), kubetest.Shared(t))
	f.grantRunnerRules()
	f.write("root/backend.tf", "terraform {\n  backend \"kubernetes\" {}\n}\n")
	f.write("root/main.tf", fmt.Sprintf(page, f.path("page"), "one", "0s"))
	f.runInPod(0, "plain-first", "apply")
	f.write("root/main.tf", fmt.Sprintf(page, f.path("page"), "two", "60s")+fatalAction)
	f.runInPod(0, "plain-second", "drift")
	f.runInPod(result.ExitFailed, "plain-third", "apply")

	f.write("first/main.tf", fmt.Sprintf(page, f.path("other"), "one", "60s")+fatalAction)
	controller := f.startController()
	w := decode[unstructured.Unstructured](t, []byte(`{"apiVersion": "example.captf.io/v1alpha1", "kind": "Workspace", "metadata": {"name": "asked"}, "spec": {"image": "first"}}`))
	_, err := f.workspaces.Create(t.Context(), &w, metav1.CreateOptions{})
	check(t, err)
	f.runJob(result.ExitFailed)
	var answers []string
	f.await("the questions", func() bool {
		stored, err := f.workspaces.Get(t.Context(), "asked", metav1.GetOptions{})
		check(t, err)
		questions, _, _ := unstructured.NestedSlice(stored.Object, "status", "questions")
		for _, q := range questions {
			answers = append(answers, fmt.Sprintf(`{"question": %q, "dismiss": true}`, q.(map[string]any)["id"]))
		}
		return len(answers) > 0
	})
	controller.Kill()
	f.patch("asked", `{"answers": [`+strings.Join(answers, ",")+`]}`)

	f.ask("captf history plain -n fleet -o json", "captf state pull plain -n fleet")
	f.dump("fleet")
	list, err := f.workspaces.List(t.Context(), metav1.ListOptions{})
	check(t, err)
	f.write("workspaces.json", encode(t, list.Items))
	f.pack("asked.tar.gz", "objects.json", "workspaces.json", "root")
}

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
func (f fleet) runInPod(code int, name, op string) {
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
	runner := f.command("captf-runner run --op " + op + " --stack plain --root root --workdir " + name + " --result " + name + ".json")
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
