//go:build matrix

package recovery

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// The inner root's ConfigMap looks like ours, whose create has not reached the server.
func TestObjectOfARuntimeInAProvisionerIsNotAdopted(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, "")
		site, err := os.ReadFile(s.Config + "/site.tf")
		if err != nil {
			t.Fatal(err)
		}
		harness.Overwrite(t, s.Files+"/main.tf", string(site)+configMaps("a", 1, "generate_name", "a", ""))
		s.Write(t, "main.tf", configMaps("a", 1, "generate_name", "a", "depends_on = [terraform_data.inner]")+fmt.Sprintf(`
resource "terraform_data" "inner" {
  provisioner "local-exec" { command = "cd %s && %[2]s init && %[2]s apply -auto-approve && until [ -e go ]; do sleep 0.1; done" }
}`, s.Files, runtime.Path))
		l := s.Start(t, "apply")
		l.Says(t, "Apply complete!")
		waiting := s.slowAdmission(t)
		harness.Overwrite(t, s.Files+"/go", "")
		l.Await(t, "our create waits", func() bool {
			return waiting.Load() && harness.RestsAt(s.kube.Journal(t), "kubernetes_config_map_v1.a[0]")
		})
		l.KillPod(t)
		asked := s.Must(t, result.ExitPerson, "destroy", s.nextJob(t)...)
		harness.RecoverAsTold(t, asked.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--dismiss", "kubernetes_config_map_v1.a[0]")
		o := s.Must(t, 0, "destroy", s.nextJob(t)...)
		if len(s.world(t)) != 1 || !harness.Exists(s.Files+"/terraform.tfstate") {
			t.Errorf("want the inner root's ConfigMap, in a state of its own: %v\n%s", s.world(t), o)
		}
	})
}

func TestOldObjectOutlivesATaintedSuccessor(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, "")
		script := s.Files + "/provision"
		s.Write(t, "main.tf", configMaps("a", 1, "generate_name", "a", `lifecycle { create_before_destroy = true }
  provisioner "local-exec" { command = ". `+script+`" }`))
		harness.Overwrite(t, script, "true")
		s.Must(t, 0, "apply")
		old := slices.Collect(maps.Keys(s.world(t)))[0]

		harness.Overwrite(t, script, "sleep 300")
		l := s.Start(t, "apply", "--replace", "kubernetes_config_map_v1.a[0]")
		l.Await(t, "the successor is accepted", func() bool { return s.atRest(t, 1) })
		l.KillPod(t)

		harness.Overwrite(t, script, "sleep 1; false")
		o := s.Must(t, result.ExitFailed, "apply", s.nextJob(t)...)
		if s.world(t)[old] == "" {
			t.Fatalf("the old object is gone, and no successor is complete\n%s", o)
		}
		harness.Overwrite(t, script, "true")
		s.Must(t, 0, "apply")
		s.wantConverged(t, 1)
	})
}

func TestStopBetweenTwoWriteOnlyArguments(t *testing.T) {
	t.Parallel()
	secret := func(name, password, more string) string {
		return fmt.Sprintf(`
resource "kubernetes_secret_v1" %[1]q {
  metadata {
    namespace = local.namespace
    name      = %[1]q
  }
  data_wo          = { password = ephemeral.random_password.%s.result }
  data_wo_revision = var.revision
  %s
}`, name, password, more)
	}
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, "")
		s.Write(t, "main.tf", secret("first", "shared", "")+secret("apart", "own", "")+secret("second", "shared", "depends_on = [terraform_data.between]")+`
variable "revision" { default = 1 }
ephemeral "random_password" "shared" { length = 20 }
ephemeral "random_password" "own" { length = 20 }
resource "terraform_data" "between" {
  depends_on = [kubernetes_secret_v1.first]
  provisioner "local-exec" { command = "[ -e `+s.Files+`/done ] || exec sleep 300" }
}`)
		password := func(name string) string { return string(s.kube.Read(t, name).Data["password"]) }
		wantHazard := func() {
			t.Helper()
			record := string(s.kube.Read(t, handover.SecretName("job")).Data[handover.DataKey])
			if !strings.Contains(record, `"writeOnly":"kubernetes_secret_v1.first, kubernetes_secret_v1.second"`) {
				t.Errorf("a launcher would go by %s", record)
			}
		}
		l := s.Start(t, "apply", "--keep-handover", "--keep-diff", "--job-name=job", "--job-uid=uid")
		l.Says(t, "apart: Creation complete")
		l.Says(t, "Executing:")
		wantHazard() // as after a kill
		l.Signal(t, syscall.SIGTERM)
		harness.WantInterrupted(t, l.Finish(t), "apply")
		wantHazard()
		harness.Overwrite(t, s.Files+"/done", "")

		o := s.Must(t, result.ExitPerson, "apply")
		harness.CheckText(t, o.LastLine(), []string{"in all of kubernetes_secret_v1.first, kubernetes_secret_v1.second,"})
		o = s.Must(t, 0, "apply", "--var", "revision=2")
		if password("first") != password("second") || strings.Contains(o.Stderr, "write-only") {
			t.Errorf("want one password, and no warning\n%s", o)
		}
	})
}
