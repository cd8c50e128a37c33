//go:build integration

package resume

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// halfway fails between two updates from release one to two, for as long as a folder is missing.
const halfway = `
resource "probe_file" "outside" { path = "${var.files}/outside" }
resource "probe_file" "done" {
  path    = "${var.files}/done"
  content = var.release
}
resource "probe_file" "failing" {
  count      = var.release == "one" ? 0 : 1
  path       = "${var.files}/folder/failing"
  depends_on = [probe_file.done]
}
resource "probe_file" "waiting" {
  path       = "${var.files}/waiting"
  content    = var.release
  depends_on = [probe_file.failing]
}
`

func failedHalfway(t *testing.T, backend string) *site {
	s := applied(t, backend, halfway)
	s.approve("--var", "release=two")
	s.apply(result.ExitFailed)
	s.wantCalls("update done")
	if err := os.Mkdir(s.path("folder"), 0o700); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAnythingButTheRestIsRefused(t *testing.T) {
	s := failedHalfway(t, "local")
	for _, drift := range []struct{ file, was, is, why string }{
		{"outside", "", "drift", "probe_file.outside: update was not approved"},
		{"done", "two", "one", "probe_file.done: it has been updated once, and differs again (content)"},
		{"waiting", "one", "hotfix", "probe_file.waiting: update with other values (content)"},
	} {
		harness.Overwrite(t, s.path(drift.file), drift.is)
		s.wantRefusal(drift.why)
		harness.Overwrite(t, s.path(drift.file), drift.was)
	}
	s.wantRefusal("var.release has changed", "--var", "release=three")
	s.wantRefusal("with another --target", "--replace", "probe_file.outside")
	s.Write(t, "main.tf", header+halfway+"# a comment\n")
	s.wantRefusal("file main.tf has changed")
	s.Write(t, "main.tf", header+halfway)

	s.apply(0) // no refusal has ended the approval
	s.wantCalls("create folder/failing", "update waiting")
}

// After each of these the plan is still exactly the rest.
func TestWhatEndsAnApproval(t *testing.T) {
	t.Parallel()
	for why, act := range map[string]func(*site){
		"another apply":   func(s *site) { s.run(0, "apply", "--target", "probe_file.outside") },
		"another destroy": func(s *site) { s.run(0, "destroy", "--target", "probe_file.none") },
		"an edit of the state": func(s *site) {
			s.run(0, "exec", "--backed-up", "--", "taint", "probe_file.outside")
			s.run(0, "exec", "--backed-up", "--", "untaint", "probe_file.outside")
		},
		"a restore": func(s *site) {
			s.Chunks(s.t, statetest.Gzip(s.Backend.State(s.t)))
			s.run(0, "restore", "--restore-chunks", "1")
		},
		"a push of the state": func(s *site) {
			harness.Overwrite(s.t, s.path("pushed"), string(harness.NewerThan(s.t, s.Backend.State(s.t))))
			s.captf("state", "push", "--force", s.path("pushed"))
		},
		"a write to the state by another program": func(s *site) {
			k := s.Backend.(*harness.Kubernetes)
			secret := k.Secret(s.t)
			secret.Data["tfstate"] = statetest.Gzip(harness.NewerThan(s.t, k.State(s.t)))
			if _, err := k.Server.Clientset().CoreV1().Secrets(secret.Namespace).Update(s.t.Context(), secret, metav1.UpdateOptions{}); err != nil {
				s.t.Fatal(err)
			}
		},
		"a recovery with another root": func(s *site) {
			s.interrupt("apply", "before-create-failing", syscall.SIGKILL)
			s.run(result.ExitPerson, "recover", "--var", "release=three")
			s.captf("state", "recover", "--dismiss", "probe_file.failing[0]")
		},
	} {
		t.Run(why, func(t *testing.T) {
			s := failedHalfway(t, "kubernetes")
			act(s)
			s.wantRefusal(why + " has ended its approval")
		})
	}
}

// captf runs a command on the site's state.
func (s *site) captf(args ...string) {
	s.t.Helper()
	k, inCluster := s.Backend.(*harness.Kubernetes)
	if inCluster {
		admin := k.Server.Kubeconfig(s.t, k.Object.Namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
		args = append(args, "--kubeconfig", admin, "-n", k.Object.Namespace, "--suffix", k.Suffix)
	} else {
		args = append(args, "--file", filepath.Join(s.Dir, ".captf", "config.journal"))
	}
	out, err := exec.Command(tools.Build(s.t, "./cmd/captf"), args...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

func TestObjectThatAPersonHasNamedIsNotChanged(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.EitherRuntime(t)[0], "kubernetes", provisioned)
	s.approve()
	s.interrupt("apply", "before-create-vm", syscall.SIGKILL)
	harness.Overwrite(t, s.path("vm"), "somebody's data")
	s.captf("state", "recover", "--import", "probe_file.vm="+s.path("vm"))
	s.wantRefusal("that a person has named")
}

// The file has the same ID before and after, and the progress cannot be written.
func TestReplacementThatMayHaveEndedIsNotMadeAgain(t *testing.T) {
	t.Parallel()
	f, _, faults := harness.FaultyCluster(t, tools.EitherRuntime(t)[0])
	s := siteOf(t, f, `
resource "probe_file" "done" { path = "${var.files}/done" }
resource "probe_file" "next" {
  path       = "${var.files}/next"
  content    = var.release
  depends_on = [probe_file.done]
}`)
	s.run(0, "apply")
	s.takeCalls()
	s.approve("--replace", "probe_file.done", "--var", "release=two")
	faults.Harms(harness.When(func(r *http.Request) bool {
		return r.Method == http.MethodPut && strings.Contains(r.URL.Path, "captf-approvals-")
	}, harness.Fails))
	reached, open := s.Hold(t, "before-update-next")
	l := s.Start(t, "apply", s.command()...)
	reached(l)
	l.Await(t, "the journal has the new file", s.createsHaveEnded)
	l.KillPod(t)
	open()
	faults.WantHarmed(t)
	faults.Harms(nil)
	s.wantCalls("create done", "delete done")
	s.wantRefusal("its replacement may have ended")

	s.approve(s.flags...) // the way out
	s.apply(0)
	s.wantCalls("create done", "delete done", "update next")
}

// A file has no identity, so nothing tells the old one from an equal one of another stack.
func TestDeleteThatMayHaveEndedSparesANamesake(t *testing.T) {
	s := applied(t, "kubernetes", `
resource "probe_file" "old" {
  count   = var.release == "one" ? 1 : 0
  path    = "${var.files}/old"
  content = "equal"
}`)
	s.approve("--var", "release=two")
	s.interrupt("apply", "after-delete-old", syscall.SIGKILL)
	harness.Overwrite(t, s.path("old"), "equal")
	s.wantRefusal("probe_file.old[0]: its delete was started")
	if err := os.Remove(s.path("old")); err != nil {
		t.Fatal(err)
	}
	s.apply(0)
}

func TestCutOffDeleteOfADeposedObjectNeedsAnIdentityToo(t *testing.T) {
	s := applied(t, "kubernetes", `
resource "probe_file" "a" {
  path = "${var.files}/${var.release}"
  lifecycle { create_before_destroy = true }
}`)
	s.approve("--var", "release=two")
	s.interrupt("apply", "before-delete-one", syscall.SIGTERM)
	s.wantRefusal("its delete was started")

	s.approve(s.flags...) // the way out
	s.apply(0)
	s.wantCalls("delete one")
}

func TestHashOfAnApplyThatHasChangedNothingStays(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.EitherRuntime(t)[0], "local", `resource "probe_file" "a" { path = "${var.files}/missing/a" }`)
	s.approve()
	first := s.hash
	s.apply(result.ExitFailed)
	s.approve()
	if s.hash != first {
		t.Errorf("the same plan has the hashes %s and %s", first, s.hash)
	}
}

func TestApprovalHoldsOnceOnlyWithItsFlag(t *testing.T) {
	s := applied(t, "kubernetes", `
resource "probe_file" "a" {
  path    = "${var.files}/a"
  content = var.release
}`)
	planned := s.run(0, "plan", "--var", "release=two").Result.Plan
	s.hash = planned.Hash
	s.flags = []string{"--var", "release=two"}
	s.apply(0)
	s.run(0, "apply") // the revert
	s.flags = append(s.flags, "--approve-once")
	s.apply(0)
	s.run(0, "apply")

	s.approve(s.flags...)
	anew := s.hash
	for _, form := range []string{planned.Hash, planned.P2, strings.Replace(planned.Hash, "p3:", "p2:", 1)} {
		s.hash = form
		s.wantRefusal("an approval holds only once")
	}
	s.hash = anew
	s.apply(0)
	s.wantCalls("update a")
}

func TestUnstableDataSourceIsNamed(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.EitherRuntime(t)[0], "local", `
data "terraform_remote_state" "build" {
  backend = "local"
  config  = { path = "${var.files}/build" }
}
resource "probe_file" "function" {
  path    = "${var.files}/function"
  content = data.terraform_remote_state.build.outputs.time
}`)
	const build = `{"version": 4, "serial": 1, "lineage": "x", "outputs": {"time": {"type": "string", "value": %q}}}`
	harness.Overwrite(t, s.path("build"), fmt.Sprintf(build, "noon"))
	s.approve()
	harness.Overwrite(t, s.path("build"), fmt.Sprintf(build, "night"))
	s.wantRefusal("probe_file.function.content, and the cause may be data.terraform_remote_state.build")
}
