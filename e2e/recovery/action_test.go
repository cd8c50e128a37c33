//go:build matrix

package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestStopCutsOffAnAction(t *testing.T) {
	t.Parallel()
	begun := filepath.Join(t.TempDir(), "begun")
	s := newSite(t, tools.Default(t, "terraform").Runtime, fmt.Sprintf(`
action "local_command" "quick" {
  config { command = "true" }
}
action "local_command" "slow" {
  config {
    command   = "sh"
    arguments = ["-c", "touch $0; exec sleep 600", %q]
  }
}
resource "terraform_data" "a" {
  lifecycle {
    action_trigger {
      events  = [after_create]
      actions = [action.local_command.quick, action.local_command.slow]
    }
  }
}`, begun))
	approved := s.approve(t)
	l := s.Start(t, "apply", approved...)
	l.AwaitLong(t, "the action begins", func() bool {
		_, err := os.Stat(begun)
		return err == nil
	})
	l.Signal(t, syscall.SIGTERM)
	o := l.Finish(t)
	if o.Code != result.ExitRetry || !strings.Contains(o.LastLine(), "; action.local_command.slow has not ended") {
		t.Fatalf("want an interruption that names only the slow action\n%s", o)
	}
	s.Must(t, result.ExitPerson, "apply", approved...)
	for range 2 {
		if o = s.Must(t, result.ExitPerson, "apply"); !strings.Contains(o.LastLine(), ": action.local_command.slow (of terraform_data.a);") {
			t.Errorf("want a question about only the slow action\n%s", o)
		}
	}
	harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig) // the command has the answer
	if o := s.Must(t, 0, "apply"); *o.Result.Changes != (result.Changes{}) {
		t.Errorf("want that the apply replaces nothing\n%s", o)
	}
}
