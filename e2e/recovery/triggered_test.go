//go:build matrix

package recovery

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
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

func TestTaintSkipsNoDestroyTimeProvisioner(t *testing.T) {
	root := strings.Replace(triggeredRoot, "# more", `input = var.files
  provisioner "local-exec" {
    when    = destroy
    command = "echo drained >> ${self.input}/pools"
  }`, 1)
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		u := interruptUpgrade(t, runtime, root, syscall.SIGTERM)
		u.apply(0, "made", "--var", "release=two")
		u.apply(0, "made made", "--var", "release=three") // an undisturbed replacement does not run it either
	})
}

func TestTriggeredDeleteThatIsCutOffInItsProvisionerIsRepeated(t *testing.T) {
	const root = interludeRoot + `
resource "probe_file" "release" {
  path    = "${var.files}/release"
  content = var.release
}
resource "terraform_data" "node" {
  input = var.files
  provisioner "local-exec" {
    when    = destroy
    command = "cd ${self.input}; test -e begun && echo drained > log || { touch begun; cd -; exec sleep 600; }"
  }
  lifecycle { replace_triggered_by = [probe_file.release] }
}`
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for _, isKilled := range []bool{true, false} {
			f, k := harness.ClusterFixture(t, runtime)
			f.Write(t, "main.tf", root)
			f.Must(t, 0, "apply", "--var", "release=one")
			l := f.Start(t, "apply", secondRelease...)
			l.Await(t, "the provisioner runs", func() bool { return harness.Exists(f.Files+"/begun") && k.Journal(t).Pending() })
			if isKilled {
				l.KillPod(t)
			} else {
				l.Signal(t, syscall.SIGTERM)
				l.Finish(t)
			}
			o := f.Must(t, 0, "apply", append(secondRelease, "--keep-asking", "--force-unlock", k.Holder(t))...)
			if harness.WantFile(t, f.Files+"/log", "drained\n"); strings.Contains(o.Stderr, "give --replace") {
				t.Errorf("the run warns of a replacement that it makes\n%s", o)
			}
		}
	})
}

const triggeredSecret = `
variable "release" { default = "one" }
resource "kubernetes_config_map_v1" "release" {
  metadata {
    namespace = local.namespace
    name      = "release"
  }
  data = { release = var.release }
}
resource "kubernetes_secret_v1" "login" {
  metadata {
    namespace = local.namespace
    name      = "login"
  }
  lifecycle { replace_triggered_by = [kubernetes_config_map_v1.release] }
}`

func TestSecretOutlivesAKillAtItsTriggeredDelete(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for _, isReverted := range []bool{true, false} {
			s := newSite(t, runtime, triggeredSecret)
			var deletes atomic.Int32
			s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
				isDelete := r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/login")
				switch {
				case isDelete && deletes.Add(1) == 1:
					<-t.Context().Done()
				case isDelete && isReverted && deletes.Load() == 2:
					w.WriteHeader(http.StatusForbidden)
				default:
					server.ServeHTTP(w, r)
				}
			})
			s.Must(t, 0, "apply")
			l := s.Start(t, "apply", secondRelease...)
			l.AwaitLong(t, "the delete is sent", func() bool {
				runs := s.kube.Journal(t).Runs
				return deletes.Load() == 1 && len(runs) == 1 && !runs[0].Busy
			})
			l.KillPod(t)
			if isReverted {
				s.Must(t, 1, "apply", s.nextJob(t, secondRelease...)...)
				harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
			} else {
				s.finishByHand(t, secondRelease...)
				harness.WantChanges(t, s.Must(t, 0, "apply", secondRelease...), result.Changes{})
			}
		}
	})
}
