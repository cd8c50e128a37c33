//go:build integration

package launch

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/text/fold"
	"github.com/captf/captf-runner/runner/naming"
)

// leaking prints two secrets by a way that the runtime does not mask. It then does what a variable says.
const leaking = `
variable "password" {
  type      = string
  sensitive = true
}
variable "then" { type = string }
resource "terraform_data" "leak" {
  provisioner "local-exec" {
    command = "echo planted $PASSWORD and $AWS_SECRET_ACCESS_KEY; ${var.then}"
    environment = { PASSWORD = nonsensitive(var.password) }
  }
}`

// savedLogs returns the text of all logs, by the names of their Secrets.
func (s *site) savedLogs() map[string]string {
	logs := map[string]string{}
	list, err := s.client.CoreV1().Secrets(s.object.Namespace).List(s.Context(), metav1.ListOptions{LabelSelector: history.LabelLog + "=" + naming.Suffix(s.object)})
	if err != nil {
		s.Error(err)
		return nil
	}
	for _, secret := range list.Items {
		logs[secret.Name] = string(history.DecodeLog(secret.Data).Text)
	}
	return logs
}

// wantLog checks the saved log of the last run, and that no log and no recorded run has a secret.
func (s *site) wantLog(texts ...string) {
	s.Helper()
	h, err := store.Store{Secrets: s.client.CoreV1().Secrets(s.object.Namespace)}.Read(s.Context(), naming.Suffix(s.object))
	s.check(err)
	last := h.Runs[len(h.Runs)-1]
	log := s.savedLogs()[history.LogName(last.UID)]
	for _, text := range texts {
		if !strings.Contains(log, text) {
			s.Errorf("the saved log has no %q:\n%s", text, log)
		}
	}
	if strings.Contains(log+last.Message, "hunter2") {
		s.Errorf("a secret is saved:\n%s\n%s", log, last.Message)
	}
}

func TestTheMaskedLogOutlivesAKill(t *testing.T) {
	eachRuntime(t, leaking, func(s *site) {
		for i := range history.MaxLogs {
			old := history.LogMeta(naming.Suffix(s.object), history.Run{UID: fmt.Sprint(i), Op: naming.Drift})
			s.ownSecrets = append(s.ownSecrets, old.Name)
			_, err := s.client.CoreV1().Secrets(s.object.Namespace).Create(s.Context(), &corev1.Secret{ObjectMeta: old}, metav1.CreateOptions{})
			s.check(err)
		}
		s.env = []string{"AWS_SECRET_ACCESS_KEY=hunter2-of-the-cloud"}
		const apply = "apply --image mine -f DIR --var password=hunter2-of-the-root --var then="
		s.launch(1, apply+"false")
		s.wantLog("planted", "level=INFO", "captf-runner: apply")

		s.write("wait.sh", "echo waiting now; while [ -d "+s.dir+" ]; do sleep 0.1; done")
		s.check(os.Chmod(filepath.Join(s.dir, "wait.sh"), 0o700))
		s.whileRunning = func(runner *os.Process) {
			saved := func(log string) bool { return strings.Contains(log, "): waiting now") }
			for end := time.Now().Add(time.Minute); time.Now().Before(end) && !slices.ContainsFunc(slices.Collect(maps.Values(s.savedLogs())), saved); {
				time.Sleep(200 * time.Millisecond)
			}
			harness.KillTree(runner.Pid)
		}
		s.launch(3, apply+"DIR/wait.sh", "SIGKILL")
		s.wantLog("planted", "): waiting now")
		if n := len(s.savedLogs()); n != history.MaxLogs {
			s.Errorf("there are %d logs", n)
		}
	})
}

// The Role allows no Secret to be updated but the state.
func TestARunNeedsNoRightToSaveItsLog(t *testing.T) {
	eachRuntime(t, oneDisk, func(s *site) {
		server := kubetest.Shared(s)
		rules := server.RunnerRules()
		rules[0].Verbs = []string{"get", "list", "create"}
		rules = append(rules, rbacv1.PolicyRule{
			APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"update"}, ResourceNames: []string{naming.StateSecret(naming.Suffix(s.object), 0)},
		})
		s.kubeconfig = server.Kubeconfig(s, s.object.Namespace, rules)
		s.launch(0, "plan --image mine -f DIR")
		if strings.Count(s.log, "the log could not be saved") != 1 {
			s.Errorf("the pod's log is\n%s", s.log)
		}
	})
}

// wantFolded checks what a terminal shows of the log of an apply that was stopped.
func wantFolded(t *testing.T, log string) {
	t.Helper()
	var folding fold.Log
	var shown []string
	for line := range strings.SplitSeq(log, "\n") {
		shown = append(shown, folding.Line(line)...)
	}
	screen := strings.Join(append(shown, folding.End()...), "\n")
	for text, want := range map[string]int{"Initializing": 0, "- Install": 0, "data loss": 0, "Error": 0, "successfully initialized": 1, "asked to stop": 1} {
		if !strings.Contains(log, text) || strings.Count(screen, text) != want {
			t.Errorf("want %q in the log, and %d times on the screen:\n%s\nof the log\n%s", text, want, screen, log)
		}
	}
}
