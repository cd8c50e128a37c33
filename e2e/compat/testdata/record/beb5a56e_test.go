package compat

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestOwed leaves the journal of an apply that was killed before two triggered replacements, of which one has
// create_before_destroy. Its retry has found both due, and has asked because of their provisioners.
func TestOwed(t *testing.T) {
	s, server := newShell(t, "PATH=/usr/bin:/bin:"+oldest(t)), kubetest.Shared(t)
	s.namespace(server, "killed")
	s.write("killed/main.tf", `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "release" {
  path    = "../../release"
  content = file("${path.module}/version")
}
resource "terraform_data" "pool" {
  provisioner "local-exec" {
    when    = destroy
    command = "true"
  }
  lifecycle {
    create_before_destroy = true
    replace_triggered_by  = [probe_file.release]
  }
}
resource "terraform_data" "login" {
  provisioner "local-exec" {
    when    = destroy
    command = "sleep $${PAUSE:-0}"
  }
  lifecycle { replace_triggered_by = [probe_file.release] }
}
`)
	s.write("killed/version", "one")
	apply := s.killedRun("apply") + s.inSecrets(server) + " --bin terraform --keep-asking"
	s.run(0, apply)

	s.write("killed/version", "two")
	runner := s.command(apply)
	first := exec.Command("unshare", append([]string{"--pid", "--mount-proc", "--kill-child"}, runner.Args...)...)
	first.Dir, first.Env, first.Stdout, first.Stderr = runner.Dir, append(runner.Env, "PAUSE=600"), os.Stdout, os.Stderr
	check(t, first.Start())
	time.Sleep(30 * time.Second)
	check(t, first.Process.Signal(syscall.SIGKILL))
	_ = first.Wait()
	time.Sleep(time.Second)

	s.dump("killed")
	lease := decode[contents](t, read(t, s.path("objects.json"))).Leases[0]
	lock := decode[struct{ ID string }](t, []byte(lease.Annotations["app.terraform.io/lock-info"]))
	s.run(4, apply+" --force-unlock "+lock.ID)
	s.ask("captf state recover -o json -n killed --suffix killed")
	s.dump("killed")
	s.pack("owed.tar.gz", "killed/main.tf", "killed/version", "objects.json")
}
