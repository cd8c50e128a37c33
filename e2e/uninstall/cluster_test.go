//go:build integration

package uninstall

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const crdName = "crd/workspaces.example.captf.io"

// cluster is an API server of one test, and an administrator who works in the root of the repository.
type cluster struct {
	*testing.T
	server     *kubetest.Server
	kubeconfig string
}

func newCluster(t *testing.T) cluster {
	server := kubetest.Start(t)
	return cluster{t, server, server.AdminKubeconfig(t, "captf")}
}

func (c cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c cluster) tryKubectl(args ...string) (string, error) {
	cmd := exec.Command(tools.Bin(c, "kubectl"), append([]string{"--kubeconfig", c.kubeconfig, "--cache-dir", filepath.Dir(c.kubeconfig)}, args...)...)
	cmd.Dir = tools.Root(c)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (c cluster) kubectl(args ...string) string {
	c.Helper()
	out, err := c.tryKubectl(args...)
	if err != nil {
		c.Fatalf("kubectl %q: %v\n%s", args, err, out)
	}
	return out
}

// install runs the commands of docs/controller.md.
func (c cluster) install() {
	c.Helper()
	c.kubectl("apply", "--validate=false", "-f", "deploy/namespace", "-f", "examples/controller/crd")
	c.kubectl("apply", "--validate=false", "-k", "examples/controller/install")
	c.kubectl("wait", "--for=condition=Established", crdName)
}

func (c cluster) await(what string, done func() bool) {
	c.Helper()
	err := wait.PollUntilContextTimeout(c.Context(), 50*time.Millisecond, 2*time.Minute, true, func(context.Context) (bool, error) { return done(), nil })
	if err != nil {
		c.Fatalf("waited in vain for %s", what)
	}
}

func (c cluster) read(path string) string {
	c.Helper()
	text, err := os.ReadFile(filepath.Join(tools.Root(c), path))
	c.must(err)
	return string(text)
}
