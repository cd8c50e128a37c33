//go:build integration

package manager

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// upgradedPool replaces its pool for a new release, once the file "between" has that release and what a data source says.
const upgradedPool = `
data "probe_env" "image" { values = ["PROBE_IMAGE"] }
resource "terraform_data" "release" { input = %q }
resource "probe_file" "between" {
  path    = "${var.files}/between"
  content = terraform_data.release.output
}
resource "probe_file" "last" {
  path       = "${var.files}/last"
  content    = "${terraform_data.release.input} ${data.probe_env.image.env["PROBE_IMAGE"]}"
  depends_on = [probe_file.between]
}
resource "terraform_data" "pool" {
  depends_on = [probe_file.between]
  provisioner "local-exec" { command = "echo replace pool >> $PROBE_LEDGER" }
  lifecycle {
    create_before_destroy = true
    replace_triggered_by  = [terraform_data.release]
  }
}`

func TestApprovedUpgradeWhoseDataSourceChanges(t *testing.T) {
	each(t, manualSetups, func(s *story) {
		s.Env = append(s.Env, "PROBE_IMAGE=old")
		s.edit(header, fmt.Sprintf(upgradedPool, "one"))
		s.finish("create between", "create last", "replace pool")
		s.edit(header, fmt.Sprintf(upgradedPool, "two"))
		s.approve("terraform_data.pool (replace)")
		s.killAt("after-update-between")

		s.Env = append(slices.DeleteFunc(s.Env, func(pair string) bool { return strings.HasPrefix(pair, "PROBE_IMAGE=") }), "PROBE_IMAGE=new")
		s.approve("terraform_data.pool (replace)")
		s.finish("replace pool", "update between", "update last")
	})
}
