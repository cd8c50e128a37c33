//go:build integration

package resume

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// everyChange has one change of each kind from release one to two. Each waits for the one before it.
const everyChange = `
resource "probe_file" "deleted" {
  count = var.release == "one" ? 1 : 0
  path  = "${var.files}/deleted"
}
resource "probe_file" "updated" {
  path    = "${var.files}/updated"
  content = var.release
}
resource "probe_file" "requested" {
  path       = "${var.files}/requested"
  depends_on = [probe_file.swapped]
}
resource "terraform_data" "token" { triggers_replace = var.release }
resource "probe_file" "created" {
  count      = var.release == "two" ? 1 : 0
  path       = "${var.files}/created"
  content    = terraform_data.token.id
  depends_on = [probe_file.requested]
}
resource "probe_file" "replaced" {
  path       = "${var.files}/replaced-${var.release}"
  depends_on = [probe_file.created]
}
resource "probe_file" "swapped" {
  path    = "${var.files}/swapped-${var.release}"
  content = probe_file.updated.content
  lifecycle { create_before_destroy = true }
}
resource "probe_file" "last" {
  path       = "${var.files}/last"
  content    = "${probe_file.replaced.id} ${probe_file.swapped.id}"
}
output "created" { value = probe_file.created[*].content }
`

func TestInterruptedApplyMakesEachCallOnce(t *testing.T) {
	t.Parallel()
	for backend, signal := range map[string]syscall.Signal{"kubernetes": syscall.SIGKILL, "local": syscall.SIGTERM} {
		if backend == "local" && testing.Short() {
			continue
		}
		t.Run(backend, func(t *testing.T) {
			s := applied(t, backend, everyChange)
			s.approve("--var", "release=two", "--replace", "probe_file.requested")
			s.interrupt("apply", "before-create-requested", syscall.SIGTERM)
			s.wantDoubt("probe_file.requested")
			s.run(0, "drift", "--var", "release=two")
			s.interrupt("apply", "before-update-last", signal)
			s.run(0, "plan", "--var", "release=three")
			s.run(0, "recover", "--var", "release=two")
			s.run(0, "refresh", "--var", "release=two")
			s.apply(0)
			s.wantCalls("create created", "create replaced-two", "create requested", "create swapped-two",
				"delete deleted", "delete replaced-one", "delete requested", "delete swapped-one", "update last", "update updated")
			again := s.apply(0)
			if !strings.Contains(again.Stdout, "has been applied already") {
				t.Errorf("the repeated command does not say that it is done\n%s", again)
			}
			s.wantCalls()

			s.approve("--var", "release=two", "--destroy")
			s.flags = s.flags[:2]
			s.interrupt("destroy", "after-delete-requested", signal)
			s.run(0, "destroy", s.command()...)
			s.wantCalls("delete created", "delete last", "delete replaced-two", "delete requested", "delete swapped-two", "delete updated")
		})
	}
}

// Without checkpoints the state has nothing of the killed run, and the recovery imports what that has created.
func TestRecoveredObjectIsFinished(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.EitherRuntime(t)[0], "kubernetes", `
resource "probe_file" "a" {
  path   = "${var.files}/a"
  secret = "hunter2-which-no-import-reads"
}
resource "probe_file" "b" { path = "${probe_file.a.id}-b" }`)
	s.Env = append(s.Env, harness.NoCheckpoints)
	s.approve()
	s.interrupt("apply", "before-create-a-b", syscall.SIGKILL)
	s.wantCalls("create a")
	s.wantDoubt("probe_file.b")
	s.apply(0)
	calls := slices.DeleteFunc(s.takeCalls(), func(call string) bool { return call == "update a" })
	if !slices.Equal(calls, []string{"create a-b"}) {
		t.Errorf("calls: %q", calls)
	}
}

// The bare runtime forgets such a replacement once its trigger has been applied.
func TestTriggeredReplacementIsNotLost(t *testing.T) {
	s := applied(t, "local", `
resource "probe_file" "trigger" {
  path    = "${var.files}/trigger"
  content = var.release
}
resource "probe_file" "between" {
  path    = "${var.files}/between"
  content = probe_file.trigger.content
}
resource "terraform_data" "restart" {
  depends_on = [probe_file.between]
  provisioner "local-exec" { command = "echo restart >>$PROBE_LEDGER" }
  lifecycle {
    create_before_destroy = true
    replace_triggered_by  = [probe_file.trigger]
  }
}`)
	s.approve("--var", "release=two")
	s.interrupt("apply", "before-update-between", syscall.SIGTERM)
	s.wantCalls("update trigger")
	s.wantRefusal("with --replace terraform_data.restart", "--var", "release=three")
	s.apply(0)
	s.wantCalls("restart", "update between")
}

// provisioned runs the script that a test puts among the files.
const provisioned = `
resource "probe_file" "vm" {
  path = "${var.files}/vm"
  provisioner "local-exec" { command = "exec sh ${var.files}/script ${self.id}" }
}`

func TestHalfMadeObjectWithoutIdentityIsNotReplaced(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.EitherRuntime(t)[0], "local", provisioned)
	s.approve()
	harness.Overwrite(t, s.path("script"), "echo installing; exec sleep 100")
	l := s.Start(t, "apply", s.command()...)
	l.Says(t, "installing")
	s.end(l, syscall.SIGTERM)
	s.wantRefusal("nothing shows that the object to replace is still the one")
}

// wantDoubt checks that a create which was cut off is not made again, since this provider cannot be searched. It
// then says that the create has left nothing.
func (s *site) wantDoubt(at string) {
	s.t.Helper()
	o := s.apply(result.ExitPerson)
	if !strings.Contains(o.Result.Error.Tail, at+": an earlier run may have left an object") {
		s.t.Errorf("want a doubt about %s\n%s", at, o)
	}
	s.captf("state", "recover", "--dismiss", at)
}
