//go:build integration

package main

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// readEarly lets another stack read the object's state, which does not exist.
func readEarly(t *testing.T, c *statetest.Cluster, runtime tools.Runtime) {
	t.Helper()
	server := kubetest.Shared(t)
	statetest.State(t, runtime, fmt.Sprintf(`data "terraform_remote_state" "net" {
  backend = "kubernetes"
  config  = { secret_suffix = %q, namespace = %q, config_path = %q }
}`, c.Suffix, c.Object.Namespace, server.Kubeconfig(t, c.Object.Namespace, server.RunnerRules())))
	if _, labelled := c.Secret(t, 0).Labels[naming.LabelManaged]; labelled {
		t.Fatal("the reader has set the object's labels")
	}
}

func launchApply(t *testing.T, c *statetest.Cluster, flags ...string) ended {
	t.Helper()
	return admin(t).run(t, append([]string{"launch", "apply", "tm/worker-0", "-n", c.Object.Namespace, "--image", "module", "--auto-approve"}, flags...)...)
}

func TestStateOfAnEarlyReaderIsAdopted(t *testing.T) {
	t.Parallel()
	for _, runtime := range tools.Runtimes(t) {
		c := statetest.New(t, kubetest.Shared(t))
		c.Object.Cluster = "" // nothing names one
		readEarly(t, c, runtime)
		operator(t, c).run(t, "doctor", "tm/worker-0").want(t, 0, "terraform_remote_state", "the next Job adopts it")
		lockAs(t, c, "ada@laptop")
		launchApply(t, c, "--dry-run").want(t, 3, "waiting for the lock")
		operator(t, c).run(t, "lock", "release", "tm/worker-0", "--foreign", "--id", "held").want(t, 0)
		launchApply(t, c, "--detach").want(t, 0, "is created")
		const module = `resource "terraform_data" "a" {}`
		c.Apply(t, runtime, module).Must(t, "plan", "-detailed-exitcode")
		operator(t, c).run(t, "state", "show", "tm/worker-0").want(t, 0, "StateRead", "resources    1")
	}
}

// A reader also fills the place of a state that was deleted.
func TestEarlyReaderHidesNoLoss(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	p := pusher(t, c, stateWith("first", "x"))
	p.run(t, "state", "push", "tm/worker-0", "-").want(t, 0)
	if err := c.Secrets.Delete(t.Context(), naming.StateSecret(c.Suffix, 0), metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	readEarly(t, c, tools.Runtimes(t)[0])
	launchApply(t, c, "--detach").want(t, 4, "StateLost")
	operator(t, c).run(t, "doctor", "tm/worker-0").want(t, 1, "StateLost", "launch restore")
	p.run(t, "state", "push", "tm/worker-0", "-").want(t, 0, "now has")
	wantTrusted(t, c)
}

func TestUnlabelledStateWithContentIsNotAdopted(t *testing.T) {
	t.Parallel()
	for _, doc := range []string{
		`{"version":4,"serial":1,"lineage":"l","resources":[{"mode":"managed"}]}`,
		`{"version":4,"serial":1,"lineage":"l","outputs":{"a":{"value":1,"type":"number"}}}`,
		`{"version":4,"serial":5,"lineage":"l"}`,
		`{"serial":1,"lineage":"l","encryption_version":"v0","encrypted_data":"AA=="}`,
	} {
		c := statetest.New(t, kubetest.Shared(t))
		c.Put(t, statetest.Gzip([]byte(doc)))
		c.Change(t, 0, func(s *corev1.Secret) { s.Labels = naming.BackendSelector(c.Suffix, nil) })
		launchApply(t, c, "--cluster-name", "prod", "--detach").want(t, 4, "StateMislabelled")
	}
}
