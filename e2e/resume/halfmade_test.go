//go:build matrix

package resume

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// A stop in the provisioners leaves both objects tainted. Without receipts, only the stop itself records their UIDs.
// OpenTofu 1.11 lists the ephemeral resource among the changes.
func TestOnlyTheApplysOwnHalfMadeObjectIsReplaced(t *testing.T) {
	t.Parallel()
	r := emptyRound(t, "tofu")
	script := filepath.Join(r.Files, "script")
	r.Write(t, "main.tf", `
ephemeral "random_password" "unused" { length = 8 }
resource "kubernetes_config_map_v1" "a" {
  for_each = toset(["ours", "taken"])
  metadata {
    namespace = local.namespace
    name      = each.key
  }
  data = { a = "b" }
  provisioner "local-exec" { command = "exec sh `+script+` ${each.key}" }
}`)
	approved := []string{"--receipts=false", "--expect-plan", r.Must(t, 0, "plan").Result.Plan.Hash}
	harness.Overwrite(t, script, "echo installing $1; exec sleep 100")
	l := r.Start(t, "apply", approved...)
	l.AwaitLong(t, "both provisioners run", func() bool { return strings.Count(l.Stdout.String(), "(local-exec): installing") == 2 })
	l.Signal(t, syscall.SIGTERM)
	harness.WantInterrupted(t, l.Finish(t), "apply")
	harness.Overwrite(t, script, "exit 1")

	left := r.world.objects(configMap)
	r.world.delete(left["taken"])
	r.world.create(left["taken"])
	o := r.Must(t, result.ExitPerson, "apply", approved...)
	harness.CheckText(t, o.LastLine(), []string{`changed: kubernetes_config_map_v1.a["taken"]: its create was interrupted, and nothing shows`})

	r.world.delete(left["taken"])
	r.Must(t, result.ExitFailed, "apply", approved...)
	if !differs(r.world.objects(configMap)["ours"], left["ours"]) {
		t.Error("the half-made object was not replaced")
	}
	o = r.Must(t, result.ExitPerson, "apply", approved...)
	harness.CheckText(t, o.LastLine(), []string{"its create has failed"})
}
