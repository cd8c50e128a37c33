//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

func TestNameAloneMayBeAmbiguous(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	c := statetest.New(t, server)
	p := operator(t, c)
	p.run(t, "lock", "show", "worker-0").want(t, 1, "namespace "+c.Object.Namespace+` has nothing for a stack named "worker-0"`)
	c.Put(t, statetest.Gzip([]byte(document(7))))
	p.run(t, "lock", "show", "worker-0", "-o", "json").want(t, 0, "tm/worker-0")
	p.run(t, "lock", "show", "--suffix", "0000000000000000-m").want(t, 1, "has the suffix 0000000000000000-m")
	lease := &coordinationv1.Lease{Name: "lock-tfstate-default-demo"}
	if _, err := server.Clientset().CoordinationV1().Leases(c.Object.Namespace).Create(t.Context(), lease, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	p.run(t, "lock", "show", "--suffix", "demo").want(t, 0, "nobody holds it")
	pool := *c
	pool.Object.Kind = naming.MachinePool
	pool.Suffix = naming.Suffix(pool.Object)
	pool.Put(t, statetest.Gzip([]byte(document(8))))
	p.run(t, "lock", "show", "worker-0").want(t, 2, `"worker-0" is ambiguous`, "tm/worker-0, tmp/worker-0")
}

func TestFlagsChooseTheCluster(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	c.Put(t, statetest.Gzip([]byte(document(7))))
	p := admin(t)
	p.run(t, "state", "show", "tm/worker-0").want(t, 1, "StateNotFound")
	p.run(t, "state", "show", "tm/worker-0", "-n", c.Object.Namespace, "--context", "admin").want(t, 0, "StateRead")
	p.run(t, "-n", c.Object.Namespace, "--kubeconfig", p.kubeconfig, "state", "show", "tm/worker-0").want(t, 0, "StateRead")
	p.run(t, "state", "show", "tm/worker-0", "--context", "other").want(t, 1, `context "other" does not exist`)
}

func TestCompletion(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	c.Put(t, statetest.Gzip([]byte(document(7))))
	p := operator(t, c)
	for _, test := range []struct {
		args []string
		want []string
	}{
		{[]string{"lock", ""}, []string{"release\tRelease a lock whose holder is dead", "show\tShow who holds the lock on a state, and whether that holder is dead", ":4"}},
		{[]string{"lock", "show", ""}, []string{"tm/worker-0", ":4"}},
		{[]string{"lock", "show", "TerraformMachine/w"}, []string{"TerraformMachine/worker-0", ":4"}},
		{[]string{"lock", "show", "tc"}, []string{":4"}},
		{[]string{"lock", "show", "tm/worker-0", ""}, []string{":4"}},
		{[]string{"state", "ls", "-o", ""}, []string{"json", "yaml", "wide", ":4"}},
		{[]string{"state", "explain", "some.tf"}, []string{":0"}}, // completes files
		{[]string{"state", "explain", "tm/worker-0", ""}, []string{":4"}},
		{[]string{"state", "diff", "some.tf", ""}, []string{"tm/worker-0", ":4"}},
		{[]string{"state", "diff", "some.tf", "tm/worker-0", ""}, []string{":4"}},
		{[]string{"state", "ls", ""}, []string{":4"}},
	} {
		e := p.run(t, append([]string{"__complete"}, test.args...)...)
		if diff := cmp.Diff(test.want, strings.Split(strings.TrimSpace(e.out), "\n")); diff != "" {
			t.Errorf("%q (-want +got):\n%s", test.args, diff)
		}
	}
	e := admin(t).run(t, "__complete", "lock", "show", "-n", c.Object.Namespace)
	e.want(t, 0, c.Object.Namespace+"\n")
	admin(t).run(t, "__complete", "lock", "show", "--context", "a").want(t, 0, "admin\n")
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		p.run(t, "completion", shell).want(t, 0, "captf")
	}
	program{}.run(t, "__complete", "lock", "show", "").want(t, 0, ":4") // without a cluster
}

func TestKubectlPlugin(t *testing.T) {
	t.Parallel()
	kubectl := tools.Bin(t, "kubectl")
	c := statetest.New(t, kubetest.Shared(t))
	c.Put(t, statetest.Gzip([]byte(document(7))))
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(self, filepath.Join(dir, "kubectl-captf")); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), kubectl, append([]string{"captf"}, args...)...)
		cmd.Env = []string{asProgram + "=1", "HOME=" + dir, "PATH=" + dir, "KUBECONFIG=" + operator(t, c).kubeconfig}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	if out, err := run("state", "show", "tm/worker-0", "-n", c.Object.Namespace); err != nil || !strings.Contains(out, "StateRead") {
		t.Errorf("error %v\n%s", err, out)
	}
	out, err := run("lock", "show")
	if exit, ok := err.(*exec.ExitError); !ok || exit.ExitCode() != 2 || !strings.Contains(out, "usage: kubectl captf lock show STACK") {
		t.Errorf("error %v\n%s", err, out)
	}
}
