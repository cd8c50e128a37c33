package compat

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestKilled leaves the journals of a local run and of one with its state in Secrets. Each has created
// the file "made", and was killed before it had saved a state.
func TestKilled(t *testing.T) {
	s, server := newShell(t, "PATH="+oldest(t)+":/usr/bin:/bin", "CAPTF_BIN=terraform"), kubetest.Shared(t)
	s.namespace(server, "killed")
	s.write("killed/kill", "")
	s.write("killed/main.tf", `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "made" { path = "made" }
resource "terraform_data" "kill" {
  depends_on = [probe_file.made]
  provisioner "local-exec" {
    command = "if [ -e kill ]; then sleep 2; kill -9 $(cut -d' ' -f4 /proc/$PPID/stat) $PPID; fi"
  }
}
`)
	s.run(-1, s.killedRun("apply")+s.inSecrets(server))
	s.run(0, s.killedRun("plan")+" --local")
	s.run(-1, s.killedRun("apply")+" --local")
	s.write("killed/made", "")
	s.ask("captf state recover -o json -n killed --suffix killed")
	s.dump("killed")
	s.tar("-c", "killed.tar.gz", "--exclude=.captf/work", ".captf", "killed/main.tf", "killed/made", "objects.json", "answers.json")
}

// TestFleet leaves the Workspace "applied", and "waiting" with a plan that has to be approved.
func TestFleet(t *testing.T) {
	f := newFleet(newShell(t, "PATH="+oldest(t)+":/usr/bin:/bin", "CAPTF_BIN=terraform"), kubetest.Shared(t))
	f.write("first/main.tf", `
variable "name" {}
resource "terraform_data" "a" { triggers_replace = var.name }
output "name" { value = terraform_data.a.triggers_replace }
`)
	controller := f.startController()
	for _, name := range []string{"applied", "waiting"} {
		w := decode[unstructured.Unstructured](t, []byte(`{"apiVersion": "example.captf.io/v1alpha1", "kind": "Workspace", "metadata": {"name": "`+name+`"},
			"spec": {"image": "first", "variables": {"name": "one"}, "outputs": ["name"], "review": "Deletes", "remediate": true}}`))
		_, err := f.workspaces.Create(t.Context(), &w, metav1.CreateOptions{})
		check(t, err)
		f.runJob(0)
		f.await("outputs", func() bool { return f.status(name, "outputs", "name") == "one" })
	}
	f.patch("waiting", `{"variables": {"name": "two"}}`)
	f.runJob(4) // the guard stops the apply
	f.runJob(0) // the plan
	f.await("a plan", func() bool { return f.status("waiting", "plan") != "" })
	controller.Kill()

	f.ask("captf plan show -o json -n fleet waiting", "captf state pull -n fleet applied")
	f.dump("fleet")
	list, err := f.workspaces.List(t.Context(), metav1.ListOptions{})
	check(t, err)
	f.write("workspaces.json", encode(t, list.Items))
	f.pack("fleet.tar.gz", "objects.json", "workspaces.json", "first")
}
