//go:build matrix

package recovery

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func everyRelease(t *testing.T, test func(*testing.T, *harness.Fixture, *harness.Kubernetes)) {
	for _, release := range tools.CurrentReleases(t) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			f, k := harness.ClusterFixture(t, release.Runtime)
			test(t, f, k)
		})
	}
}

// Only the module requires the provider, which is not from hashicorp/. Its keys need every kind of quoting.
func TestImportIntoAModule(t *testing.T) {
	everyRelease(t, func(t *testing.T, fixture *harness.Fixture, k *harness.Kubernetes) {
		fixture.Write(t, "m/main.tf", harness.RootModule+`
resource "probe_file" "odd" {
  for_each = { "a\u0001\u007f\u00a0\t\"\\$${é\U000e0001" = "odd" }
  path     = "${var.files}/${each.value}"
}`)
		fixture.Write(t, "m/a_override.tf", `resource "probe_file" "first" { content = values(probe_file.odd)[0].id }`)
		fixture.Write(t, "main.tf", "variable \"files\" {}\nmodule \"m\" {\n  source = \"./m\"\n  files = var.files\n}")
		f := heldAt(t, fixture, "module.m."+second).kill(t)
		wantRecovery(t, f.dismiss(t, "apply", "module.m."+second), result.Recovery{Imported: 2, Unknown: 1})
		f.Must(t, 0, "apply")
		f.wantLedger(t, "create odd", "create first", "create second")
	})
}

// The failed import keeps the runtime from trying its dependent in the same plan.
func TestDependentOfAFailedImport(t *testing.T) {
	everyRelease(t, func(t *testing.T, fixture *harness.Fixture, k *harness.Kubernetes) {
		fixture.Write(t, "gone.tf", `resource "probe_file" "gone" { path = "${var.files}/gone" }`)
		fixture.Write(t, "gone_override.tf", `resource "probe_file" "first" { content = probe_file.gone.path }`)
		f := held(t, fixture).kill(t)
		harness.Remove(t, f.Files+"/gone")
		f.dismiss(t, "apply", second)
		o := f.Must(t, result.ExitPerson, "apply")
		if f.WantState(t, "probe_file.first"); len(o.Result.Error.Resources) != 1 || o.Result.Error.Resources[0].Address != "probe_file.gone" {
			t.Errorf("want that only probe_file.gone is blamed\n%s", o)
		}
	})
}

// An import cannot read the secret, so the plan has an update, and the runtime records no dependencies.
func TestImportsKeepTheirOrder(t *testing.T) {
	everyRelease(t, func(t *testing.T, fixture *harness.Fixture, k *harness.Kubernetes) {
		fixture.Write(t, "base.tf", "resource \"probe_file\" \"base\" { path = \"${var.files}/base\" }\nlocals { base = probe_file.base.id }")
		fixture.Write(t, "base_override.tf", `resource "probe_file" "first" { content = local.base }`)
		f := held(t, fixture).kill(t)
		f.dismiss(t, "apply", second)
		for _, name := range []string{"base.tf", "base_override.tf"} {
			f.Write(t, name, "")
		}
		f.Write(t, "main.tf", harness.RootModule[:strings.Index(harness.RootModule, "resource")])
		_, open := f.Hold(t, "before-delete-first")
		l := f.Start(t, "destroy")
		l.Says(t, "probe_file.first: Destroying")
		harness.WantFile(t, f.Files+"/base", "")
		open()
		l.Finish(t)
		f.wantLedger(t, "create base", "create first", "delete first", "delete base")
	})
}

func TestProviderConfiguredFromALostResource(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, configMaps("picked", 1, "generate_name", "a", ""))
		access, err := os.ReadFile(s.Config + "/site.tf")
		if err != nil {
			t.Fatal(err)
		}
		path := strings.Split(string(access), `"`)[3]
		s.Write(t, "access.tf", fmt.Sprintf(`resource "terraform_data" "access" { input = %q }`, path))
		s.Write(t, "site.tf", strings.Replace(string(access), `"`+path+`"`, "terraform_data.access.output", 1))
		s.killAt(t, "kubernetes_config_map_v1.picked")
		o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
		harness.CheckText(t, o.Result.Error.Tail, []string{"configured from terraform_data.access", "--target"})
		s.Must(t, 0, "apply", "--target", "terraform_data.access")
		s.Must(t, 0, "apply")
		s.wantConverged(t, 1)
	})
}

// The runtime reports no ID until the provisioner has ended.
func TestKilledDuringAProvisioner(t *testing.T) {
	s := newSite(t, tools.Default(t, "tofu").Runtime, configMaps("named", 1, "name", "a", `provisioner "local-exec" { command = "[ -e ${local.done} ] || sleep 300" }`))
	s.Write(t, "done.tf", fmt.Sprintf(`locals { done = "%s/done" }`, s.Files))
	l := s.Start(t, "apply")
	l.Await(t, "the create is accepted", func() bool { return s.atRest(t, 1) })
	l.KillPod(t)
	harness.Overwrite(t, s.Files+"/done", "")
	o := s.Must(t, 0, "apply", s.nextJob(t)...)
	wantRecovery(t, o, result.Recovery{Found: 1})
	harness.WantChanges(t, o, result.Changes{Add: 1, Destroy: 1}) // its provisioner had not ended
	s.wantConverged(t, 1)
}

// The time provider speaks version 5 of the plugin protocol, so the error about its death names the resource, as a
// cloud's refusal does.
func TestCreateOfADeadProviderStaysOpen(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, `resource "time_sleep" "slow" { create_duration = "5m" }`)
		l := s.Start(t, "apply")
		l.Await(t, "the create has begun", func() bool { return harness.RestsAt(s.kube.Journal(t), "time_sleep.slow") })
		l.KillProviders(t)
		o := l.Finish(t)
		harness.WantInFlight(t, o, "time_sleep.slow")
		if e := o.Result.Error; e == nil || len(e.Resources) != 1 || len(s.kube.Journal(t).Runs) != 1 {
			t.Errorf("want one failed resource, and a journal\n%s", o)
		}
	})
}
