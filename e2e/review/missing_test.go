//go:build matrix

package review

import (
	"bytes"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	probeHead = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" {}
` + zoneOutput
	// zoneOutput changes with the variable ZONE, which gives a check something to save.
	zoneOutput = `
data "probe_env" "zone" { values = ["ZONE"] }
output "zone" { value = data.probe_env.zone.env }
`
	// undeletable leaves a deposed object once its name changes.
	undeletable = `
variable "name" { default = "old" }
resource "probe_file" "a" {
  path    = "${var.files}/${var.name}"
  content = "x"
  fail    = "delete"
  lifecycle { create_before_destroy = true }
}`
	encryptedPlans = `
terraform {
  encryption {
    key_provider "pbkdf2" "main" {
      passphrase = "correct horse battery staple"
      iterations = 200000
    }
    method "aes_gcm" "main" { keys = key_provider.pbkdf2.main }
    state { method = method.aes_gcm.main }
    plan { method = method.aes_gcm.main }
  }
}`
)

// wantSameState runs a check that must skip its save, and leave the state's bytes.
func wantSameState(t *testing.T, f *harness.Fixture, flags ...string) harness.Outcome {
	t.Helper()
	before := f.Backend.State(t)
	o := f.Must(t, 0, "drift", flags...)
	if !bytes.Equal(f.Backend.State(t), before) || !o.Result.Drift.SaveSkipped {
		t.Fatalf("the check has not skipped its save\n%s", o)
	}
	return o
}

// wantNoSave also wants the check to say why.
func wantNoSave(t *testing.T, f *harness.Fixture, why string, flags ...string) harness.Outcome {
	t.Helper()
	o := wantSameState(t, f, flags...)
	wantText(t, o.Stderr, "until a refresh or an apply", why)
	return o
}

func TestDriftKeepsWhatNoEventShowsToBeMissing(t *testing.T) {
	for _, release := range tools.Sample(t, tools.Releases(t)) {
		t.Run(release.String(), func(t *testing.T) {
			f := harness.New(t, release.Runtime, harness.NewStatesrv)
			f.Write(t, "main.tf", probeHead+undeletable)
			f.Must(t, 0, "apply")
			f.Must(t, 1, "apply", "--var=name=new")
			harness.Remove(t, f.Files+"/old")
			wantNoSave(t, f, "probe_file.a (deposed)", "--var=name=new")
			wantText(t, f.Must(t, 0, "refresh", "--var=name=new").Stderr, "did not find: probe_file.a (deposed)", "changed=0 forgotten=1")

			harness.Remove(t, f.Files+"/new")
			f.Write(t, "main.tf", probeHead)
			wantDrift(t, wantNoSave(t, f, "login first): probe_file.a"), onePlan)
			if release.Since(release.Name, "1.7") {
				block := "removed {\n from = probe_file.a\n lifecycle { destroy = false }\n}"
				if release.Name == "tofu" {
					block = "removed { from = probe_file.a }"
				}
				f.Write(t, "main.tf", probeHead+block)
				f.Env = append(f.Env, "ZONE=south") // so there is something to save
				wantNoSave(t, f, map[string]string{"terraform": "forgets an object", "tofu": "not found"}[release.Name])
				harness.Overwrite(t, f.Files+"/new", "x")
				wantNoSave(t, f, "forgets an object")
			}
		})
	}
}

func TestDriftWithAnEncryptedPlanForgetsNothing(t *testing.T) {
	f, faults := harness.Faulty(t, tools.Default(t, "tofu").Runtime)
	f.Write(t, "main.tf", probeHead+undeletable+encryptedPlans)
	f.Must(t, 0, "apply")
	wantDrift(t, f.Must(t, 0, "drift"), onePlan)
	f.Env = append(f.Env, "ZONE=north")
	wantDrift(t, f.Must(t, 0, "drift"), refreshed)

	f.Env = append(f.Env, "ZONE=south")
	faults.Harms(harness.When(harness.WritesState, harness.Denied))
	wantReadOnly(t, f)
	faults.Harms(nil)

	harness.Remove(t, f.Files+"/old")
	wantNoSave(t, f, "login first): probe_file.a")
	harness.Overwrite(t, f.Files+"/old", "x")
	f.Must(t, 1, "apply", "--var=name=new")
	f.Env = append(f.Env, "ZONE=west")
	wantSameState(t, f, "--var=name=new", "--outputs-file=outputs.json") // that flag would let it save in spite of the drift
	harness.Remove(t, f.Files+"/old")
	wantNoSave(t, f, "probe_file.a (deposed)", "--var=name=new")
}
