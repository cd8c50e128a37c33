//go:build matrix

package manager

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// useProviders gives a story real providers, and Terraform, which alone has actions.
func (s *story) useProviders() {
	s.Runtime, s.Mirror = tools.Default(s.t, "terraform").Runtime, tools.Providers(s.t)
	s.Write(s.t, "terraform.tfvars.json", "{}")
}

const withAction = `
action "local_command" "migrate" {
  config {
    command   = "sh"
    arguments = ["-c", "touch $0; exec sleep 600", %q]
  }
}
resource "terraform_data" "schema" {
  input = %d
  lifecycle {
    action_trigger {
      events  = [after_update]
      actions = [action.local_command.migrate]
    }
  }
}
resource "terraform_data" "app" { input = terraform_data.schema.output }`

func TestNoRetryPassesAnInterruptedAction(t *testing.T) {
	each(t, setups, func(s *story) {
		s.useProviders()
		begun := filepath.Join(s.Dir, "begun")
		s.edit(fmt.Sprintf(withAction, begun, 1))
		s.finish()
		s.edit(fmt.Sprintf(withAction, begun, 2))
		s.review("terraform_data.schema (update)")
		s.interrupt(syscall.SIGTERM, func(l *harness.Live) {
			l.AwaitLong(s.t, "the action begins", func() bool { return harness.Exists(begun) })
		})
		s.waitsFor(answer, "action.local_command.migrate")
		s.reply()
		s.finish()
	})
}

// No controller runs, so no rollout ends.
const withRollout = `
provider "kubernetes" { config_path = %q }
resource "kubernetes_deployment_v1" "app" {
  metadata {
    name      = "app"
    namespace = %q
  }
  wait_for_rollout = %[3]d > 1
  timeouts { update = "15s" }
  spec {
    selector { match_labels = { app = "app" } }
    template {
      metadata { labels = { app = "app" } }
      spec {
        container {
          name  = "app"
          image = "app:%[3]d"
        }
      }
    }
  }
}
resource "terraform_data" "announcement" {
  input      = %[3]d
  depends_on = [kubernetes_deployment_v1.app]
}`

// The provider may not read the status of a rollout, which stops an approved apply, and only warns any other.
func TestNoRetryPassesAStuckRollout(t *testing.T) {
	each(t, manualSetups, func(s *story) {
		s.useProviders()
		all, namespace := []string{"*"}, s.kube.Object.Namespace
		access := s.kube.Server.Kubeconfig(s.t, namespace, []rbacv1.PolicyRule{{APIGroups: all, Resources: all, Verbs: all}})
		s.edit(fmt.Sprintf(withRollout, access, namespace, 1))
		s.finish()
		s.edit(fmt.Sprintf(withRollout, access, namespace, 2))
		s.review("kubernetes_deployment_v1.app (update)")
		rollsOut := func() bool {
			app, err := s.kube.Server.Clientset().AppsV1().Deployments(namespace).Get(s.t.Context(), "app", metav1.GetOptions{})
			s.must(err)
			return app.Generation > 1 && s.isUpdating("kubernetes_deployment_v1.app")
		}
		s.interrupt(syscall.SIGKILL, func(l *harness.Live) { l.AwaitLong(s.t, "the rollout begins", rollsOut) })
		s.waitsFor(answer, "kubernetes_deployment_v1.app")
		s.reply()
		s.review("terraform_data.announcement (update)")
		s.finish()
	})
}
