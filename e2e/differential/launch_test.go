//go:build matrix

package differential

import (
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// launch has captf launch -f create a Job, mounts its Secrets as a kubelet would, and returns its
// arguments for the root and the variables. Each Job is of a new object: the state is the site's.
func (j *job) launch() (args []string) {
	server, all := kubetest.Shared(j.t), []string{"*"}
	namespace, client, ctx := server.Namespace(j.t), server.Clientset(), j.t.Context()
	env := []string{"KUBECONFIG=" + server.Kubeconfig(j.t, namespace, []rbacv1.PolicyRule{{APIGroups: all, Resources: all, Verbs: all}})}
	name, code := j.exec(".", env, tools.Build(j.t, "./cmd/captf"), append([]string{"launch", "plan", "tc/a", "--image", "stock", "-f", "config", "--detach"}, j.varFiles()...)...)
	if code != 0 {
		j.t.Fatalf("launch:\n%s", &j.log)
	}
	created, err := client.BatchV1().Jobs(namespace).Get(ctx, strings.TrimSpace(string(name)), metav1.GetOptions{})
	check(j.t, err)

	mounted, _, err := jobtest.Mount(ctx, client, created, j.path("pod"))
	check(j.t, err)
	config := j.path("pod") + naming.ConfigPath
	for _, arg := range mounted {
		if strings.Contains(arg, config) {
			args = append(args, arg)
		}
	}
	return append(args, "--config", config)
}
