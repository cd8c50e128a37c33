//go:build matrix

package differential

import (
	"os"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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

	check(j.t, os.RemoveAll(j.path("mounted")))
	pod := created.Spec.Template.Spec
	for _, volume := range pod.Volumes {
		if volume.Projected == nil {
			continue
		}
		for _, source := range volume.Projected.Sources {
			secret, err := client.CoreV1().Secrets(namespace).Get(ctx, source.Secret.Name, metav1.GetOptions{})
			check(j.t, err)
			for file, content := range secret.Data {
				j.write("mounted/"+file, string(content))
			}
		}
	}
	for _, arg := range pod.Containers[0].Args {
		if strings.Contains(arg, naming.ConfigPath) {
			args = append(args, strings.Replace(arg, naming.ConfigPath, j.path("mounted"), 1))
		}
	}
	return append(args, "--config", j.path("mounted"))
}
