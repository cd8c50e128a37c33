//go:build matrix

package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// triggeredRoot has a pool that a new release replaces. Its replacement waits for the file "between".
const triggeredRoot = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" {}
variable "release" {}
variable "token" { default = "first" }
resource "terraform_data" "release" { input = var.release }
resource "probe_file" "between" {
  path    = "${var.files}/between"
  content = terraform_data.release.output
}
resource "terraform_data" "pool" {
  depends_on = [probe_file.between]
  provisioner "local-exec" { command = "echo made >> ${var.files}/pools" }
  # more
  lifecycle {
    create_before_destroy = true
    replace_triggered_by  = [terraform_data.release]
  }
}`

// upgrade is an apply of a second release that has ended between the trigger and the replacement.
type upgrade struct {
	*harness.Fixture
	t *testing.T
}

func interruptUpgrade(t *testing.T, runtime tools.Runtime, root string, signal syscall.Signal, flags ...string) upgrade {
	f, k := harness.ClusterFixture(t, runtime)
	f.Write(t, "main.tf", root)
	f.Must(t, 0, "apply", "--var", "release=one")
	reached, open := f.Hold(t, "before-update-between")
	l := f.Start(t, "apply", append(flags, "--var", "release=two")...)
	reached(l)
	l.Await(t, "the journal has the replacement", func() bool {
		runs := k.Journal(t).Runs
		return len(runs) == 1 && !runs[0].Busy && len(runs[0].Entries) == 1
	})
	if signal == syscall.SIGKILL {
		l.KillPod(t)
	} else {
		l.Signal(t, signal)
		harness.WantInterrupted(t, l.Finish(t), "apply")
	}
	open()
	return upgrade{f, t}
}

// apply checks what the pool's provisioners have done since the first release.
func (u upgrade) apply(code int, want string, flags ...string) harness.Outcome {
	u.t.Helper()
	o := u.Must(u.t, code, "apply", append(flags, "--keep-asking", "--force-unlock", u.Backend.Holder(u.t))...)
	text, err := os.ReadFile(filepath.Join(u.Files, "pools"))
	if got := strings.Join(strings.Fields(string(text))[1:], " "); err != nil || got != want {
		u.t.Errorf("the provisioners have said %q (%v), want %q\n%s", got, err, want, o)
	}
	return o
}

func TestTriggeredReplacementIsMadeOnce(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		u := interruptUpgrade(t, runtime, triggeredRoot, syscall.SIGKILL, "--checkpoint")
		blocked := u.apply(result.ExitPerson, "", "--var", "release=two", "--var", "token=second", "--guard-deletes")
		harness.CheckText(t, blocked.Stderr, []string{"replace_triggered_by, so they are tainted", "replaces 1 resources"})
		u.apply(0, "made", "--var", "release=two")
		u.apply(0, "made", "--var", "release=two")
	})
}

func TestEvictedUpgradeOfASavedPlanIsFinished(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		u := interruptUpgrade(t, runtime, triggeredRoot, syscall.SIGTERM, "--keep-diff")
		if o := u.Must(t, 0, "plan", "--var", "release=two", "--plan-key-file", u.PlanKey(t)); !o.Result.Recovery.Due {
			t.Errorf("a plan without the replacement can be approved\n%s", o)
		}
		u.apply(0, "made", "--var", "release=two", "--var", "token=second")
	})
}

func TestUpgradeThatIsRevertedBeforeItsSaveReplacesNothing(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		u := interruptUpgrade(t, runtime, triggeredRoot, syscall.SIGKILL, "--checkpoint=false")
		harness.WantChanges(t, u.apply(0, "", "--var", "release=one"), result.Changes{})
	})
}

func TestTriggeredReplacementWithADestroyTimeProvisionerAsks(t *testing.T) {
	root := strings.Replace(triggeredRoot, "# more", `provisioner "local-exec" {
    when    = destroy
    command = "true"
  }`, 1)
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		u := interruptUpgrade(t, runtime, root, syscall.SIGTERM)
		for range 2 {
			if o := u.apply(result.ExitPerson, "", "--var", "release=two"); !strings.Contains(o.Stdout, "apply with --replace terraform_data.pool") {
				t.Fatalf("the question does not say how to go on\n%s", o)
			}
		}
		u.apply(0, "made", "--var", "release=two", "--replace", "terraform_data.pool")
		u.apply(0, "made", "--var", "release=two")
	})
}
