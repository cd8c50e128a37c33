package compat

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestRecordRefused leaves the Job and the history of an apply that its policy has refused.
func TestRecordRefused(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+oldest(t), "CAPTF_BIN=terraform"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("root/main.tf", `resource "terraform_data" "bucket" { input = "public" }`)
	p.write("policy", "#!/bin/sh\necho no bucket may be public; exit 1")
	check(t, os.Chmod(p.path("policy"), 0o700))
	p.env = append(p.env, "CAPTF_POLICY="+p.path("policy")) // as from an image
	refusal := p.finish(1, p.detach("apply prod --image stock -f root"))
	save(t, "results/policy-1.json", encode(t, refusal))
	p.dump("launched")
	p.ask("captf history prod -n launched -o json")
	p.pack("refused.tar.gz", "objects.json")
}

// TestRecordPolicy leaves a Workspace with spec.policy and spec.passEnv, as the released CRD stores it.
func TestRecordPolicy(t *testing.T) {
	f := newFleet(newShell(t), kubetest.Shared(t))
	w := decode[unstructured.Unstructured](t, []byte(`{"apiVersion": "example.captf.io/v1alpha1", "kind": "Workspace",
		"metadata": {"name": "checked"}, "spec": {"image": "first", "policy": "/check", "passEnv": ["TF_TOKEN_*"]}}`))
	stored, err := f.workspaces.Create(t.Context(), &w, metav1.CreateOptions{})
	check(t, err)
	f.write("workspaces.json", encode(t, []any{stored}))
	f.dump("fleet")
	f.ask()
	f.pack("policy.tar.gz", "objects.json", "workspaces.json")
}

// TestRecordTrusted leaves the journal of an apply that was killed in a provisioner, after a checkpoint had saved the
// resource. A plan has then released the lock, and so has recorded that nobody has applied since.
func TestRecordTrusted(t *testing.T) {
	withCheckpoints := tools.Root(t) + "/.tools/runtimes/terraform-1.10.3"
	s, server := newShell(t, "PATH=/usr/bin:/bin:"+withCheckpoints), kubetest.Shared(t)
	s.namespace(server, "killed")
	s.write("killed/main.tf", `
resource "terraform_data" "slow" {
  provisioner "local-exec" { command = "touch ../../provisioned; sleep $${PAUSE:-0}" }
}
resource "terraform_data" "quick" {
  provisioner "local-exec" { command = "until [ -e ../../provisioned ]; do sleep 0.1; done" }
}
`)
	flags := s.inSecrets(server) + " --bin terraform --checkpoint"
	runner := s.command(s.killedRun("apply") + flags)
	first := exec.Command("unshare", append([]string{"--pid", "--mount-proc", "--kill-child"}, runner.Args...)...)
	first.Dir, first.Env, first.Stdout, first.Stderr = runner.Dir, append(runner.Env, "PAUSE=600"), os.Stdout, os.Stderr
	check(t, first.Start())
	time.Sleep(40 * time.Second)
	check(t, first.Process.Kill())
	_ = first.Wait()
	time.Sleep(time.Second)

	s.dump("killed")
	lease := decode[contents](t, read(t, s.path("objects.json"))).Leases[0]
	lock := decode[struct{ ID string }](t, []byte(lease.Annotations["app.terraform.io/lock-info"]))
	s.run(0, s.killedRun("plan")+flags+" --force-unlock "+lock.ID)
	const pull = "captf state pull -n killed --suffix killed"
	if state := s.run(0, pull); !strings.Contains(state, `"slow"`) || strings.Contains(state, "tainted") {
		t.Fatalf("the state must call the interrupted resource complete:\n%s", state)
	}
	s.ask(pull)
	s.dump("killed")
	s.pack("trusted.tar.gz", "killed/main.tf", "objects.json")
}
