//go:build integration

package uninstall

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

var hello = naming.Object{Kind: naming.KindOf("example.captf.io/v1alpha1", "Workspace"), Namespace: "captf", Name: "hello"}

// TestDeletedCRDDestroysNothing runs the example controller under its own Role, beside the real garbage collector.
// Only the pods are simulated.
func TestDeletedCRDDestroysNothing(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.install()
	c.server.RunController(t, "garbagecollector") // after the CRD, since it looks for new kinds only every 30 s
	program := c.buildController()
	controller := c.startController(program)
	create := func() {
		c.kubectl("create", "--validate=false", "-f", "examples/controller/hello.yaml")
	}
	awaitReady := func() { c.kubectl("wait", "workspace/hello", "--for=condition=Ready", "--timeout=2m") }
	awaitCollector := func() {
		c.await("the garbage collector", func() bool {
			secrets, err := c.server.Clientset().CoreV1().Secrets(hello.Namespace).List(t.Context(), metav1.ListOptions{})
			c.must(err)
			return len(c.jobs()) == 0 && !slices.ContainsFunc(secrets.Items, func(s corev1.Secret) bool { return len(s.OwnerReferences) > 0 })
		})
	}

	// A Workspace that is deleted alone is destroyed.
	create()
	c.runJob(naming.Apply, 1, 1)
	awaitReady()
	c.kubectl("delete", "workspace/hello", "--wait=false")
	c.runJob(naming.Destroy, 2, 0)
	awaitCollector()
	c.kubectl("delete", "pods", "--all") // the simulated pods have no owner, and the next apply has the same name

	create()
	c.runJob(naming.Apply, 3, 1)
	awaitReady()
	before := c.state()
	c.kubectl("delete", "-f", "examples/controller/crd", "--wait=false")
	c.await("the CRD to go", func() bool {
		for _, job := range c.jobs() {
			if job.Labels[launch.LabelOp] != string(naming.Apply) {
				t.Fatalf("the controller has started %s", job.Name)
			}
		}
		return absent.Is(c.server.Clientset().RESTClient().Get().AbsPath("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", filepath.Base(crdName)).Do(t.Context()).Error())
	})
	awaitCollector()
	controller.Kill()

	c.install()
	c.startController(program)
	create()
	awaitReady()
	if jobs := c.jobs(); len(jobs) > 0 || c.state() != before {
		t.Errorf("the new Workspace has not taken the state over as it was; it has %d Jobs", len(jobs))
	}
}

func (c cluster) buildController() string {
	program := filepath.Join(c.TempDir(), "controller")
	build := exec.Command("go", "build", "-C", filepath.Join(tools.Root(c), "examples/controller"), "-trimpath", "-ldflags", "-s -w", "-o", program)
	if out, err := build.CombinedOutput(); err != nil {
		c.Fatalf("build the controller: %v\n%s", err, out)
	}
	return program
}

// startController runs the controller with the ServiceAccount that its manifest has created.
func (c cluster) startController(program string) *child.Process {
	config, err := clientcmd.LoadFromFile(c.kubeconfig)
	c.must(err)
	config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo] = &clientcmdapi.AuthInfo{Token: c.kubectl("create", "token", "workspace-controller")}
	dir := c.TempDir()
	kubeconfig, log := filepath.Join(dir, "kubeconfig"), filepath.Join(dir, "log")
	c.must(clientcmd.WriteToFile(*config, kubeconfig))
	// Without an election, the second controller need not wait for the Lease of the first.
	controller, err := child.Start(exec.Command(program, "--kubeconfig", kubeconfig, "--namespace=captf", "--leader-elect=false"), log)
	c.must(err)
	c.Cleanup(func() {
		controller.Kill()
		if text, _ := os.ReadFile(log); c.Failed() {
			c.Logf("the controller's log:\n%s", text)
		}
	})
	return controller
}

func (c cluster) jobs() []batchv1.Job {
	list, err := c.server.Clientset().BatchV1().Jobs(hello.Namespace).List(c.Context(), metav1.ListOptions{})
	c.must(err)
	return list.Items
}

// runJob waits for a Job of the operation, and lets it succeed with a state of so many resources.
func (c cluster) runJob(op naming.Op, serial, resources int) {
	c.Helper()
	kubelet := jobtest.Kubelet{Client: c.server.Clientset(), Object: hello, Resources: resources}
	end := jobtest.Succeeded
	end.Serial = serial
	c.await("a Job to "+string(op), func() bool {
		for _, job := range c.jobs() {
			_, err := kubelet.Client.CoreV1().Secrets(hello.Namespace).Get(c.Context(), job.Name+"-config", metav1.GetOptions{})
			if err == nil && job.Labels[launch.LabelOp] == string(op) {
				c.must(kubelet.Run(c.Context(), job.Name, end))
				return true
			}
		}
		return false
	})
}

// state returns the UID of the state's Secret, and its content.
func (c cluster) state() string {
	c.Helper()
	return c.kubectl("get", "secret", naming.StateSecret(naming.Suffix(hello), 0), "-o", "jsonpath={.metadata.uid} {.data.tfstate}")
}
