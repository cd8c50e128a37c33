package root

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

func TestProvisionerInputs(t *testing.T) {
	tree := Tree{}
	for path, text := range map[string]string{
		"": `
locals {
  shell = [var.shell, local.shell]
}
module "app" {
  for_each = var.apps
  host     = each.value
  unread   = var.unread
}
resource "a" "plain" { input = var.unread }
resource "a" "b" {
  for_each = data.zones.all.names
  input    = var.unread
  connection { password = var.password }
  provisioner "local-exec" {
    when        = destroy
    command     = "${each.value} ${self.name} ${path.module} ${c.d[0].id} ${module.app["x"].url}"
    interpreter = local.shell
  }
}
removed {
  from = a.gone
  provisioner "local-exec" { command = self.id }
}`,
		"app": `
output "url" { value = lb.main.url }
resource "a" "b" {
  provisioner "remote-exec" {
    connection { host = var.host }
  }
}`,
	} {
		tree[path] = t.TempDir()
		if err := os.WriteFile(filepath.Join(tree[path], "main.tf"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for resource, want := range map[string]string{
		"a.plain":            "",
		"module.removed.a.b": "",
		"a.gone":             "a.gone.id",
		"module.app.a.b":     "var.apps",
		"a.b":                "a.b.name c.d data.zones.all.names module.app.lb.main.url var.password var.shell",
	} {
		got, found, complete, err := tree.ProvisionerInputs([]string{resource})
		if !slices.Equal(got, strings.Fields(want)) || found != (want != "") || !complete || err != nil {
			t.Errorf("%s: %q, found %t, complete %t, %v; want %s", resource, got, found, complete, err, want)
		}
	}
	if err := os.WriteFile(filepath.Join(tree[""], "large.tf"), make([]byte, hclfile.MaxSize+1), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, complete, _ := tree.ProvisionerInputs([]string{"a.plain"}); complete {
		t.Error("the inputs count as complete although a file is not parsed")
	}
}
