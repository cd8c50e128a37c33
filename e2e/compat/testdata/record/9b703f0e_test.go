package compat

import (
	"os/exec"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestRecordStopping leaves an applied stack, and a Job without a pod whose launch has --on-unknown stop.
func TestRecordStopping(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+oldest(t), "CAPTF_BIN=terraform"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("root/main.tf", `resource "terraform_data" "a" {}`)
	p.finish(0, p.detach("apply applied --image stock -f root --on-unknown stop"))
	p.write("queued", p.detach("apply queued --image stock -f root --on-unknown stop"))
	p.ask("captf history applied -n launched -o json", "captf state pull applied -n launched")
	p.dump("launched")
	p.pack("stopping.tar.gz", "objects.json", "queued")
}

// TestRecordOpen leaves the journal of an apply that was killed during a create. Its retry has asked about the object.
func TestRecordOpen(t *testing.T) {
	s, server := newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=terraform"), kubetest.Shared(t)
	s.namespace(server, "killed")
	s.write("killed/main.tf", `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "slow" {
  path  = "slow"
  delay = "90s"
}
`)
	apply := s.killedRun("apply") + s.inSecrets(server) + " --on-unknown stop"
	runner := s.command(apply)
	first := exec.Command("unshare", append([]string{"--pid", "--mount-proc", "--kill-child"}, runner.Args...)...)
	first.Dir, first.Env = runner.Dir, runner.Env
	check(t, first.Start())
	time.Sleep(30 * time.Second)
	check(t, first.Process.Kill())
	_ = first.Wait()
	time.Sleep(time.Second)

	s.dump("killed")
	lease := decode[contents](t, read(t, s.path("objects.json"))).Leases[0]
	lock := decode[struct{ ID string }](t, []byte(lease.Annotations["app.terraform.io/lock-info"]))
	s.run(4, apply+" --force-unlock "+lock.ID)
	s.ask()
	s.dump("killed")
	s.pack("open.tar.gz", "killed/main.tf", "objects.json")
}
