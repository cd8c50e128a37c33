//go:build matrix

package settings

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// Each resource was applied with the real home, as by the bare runtime, and depends on it in another way.
func TestApplyKeepsWhatItFailsToSeeInTheHome(t *testing.T) {
	const files = `
-- main.tf --
locals { certs = pathexpand("~/certs") }
resource "terraform_data" "listed" { for_each = fileset(local.certs, "*") }
resource "terraform_data" "counted" { count = fileexists(pathexpand("~/certs/ann.crt")) ? 1 : 0 }
resource "terraform_data" "stored" { triggers_replace = local.certs }
resource "local_file" "written" {
  filename = pathexpand("~/written")
  content  = "kept"
}
-- ../home/certs/ann.crt --
`
	on(t, all, files, func(t *testing.T, p project) {
		p.Env = append(p.Env, "HOME="+filepath.Join(p.Dir, "home"))
		p.Must(t, 0, "apply", "--pass-env=HOME")

		blocked := p.Must(t, 4, "apply").Result.Error
		has(t, blocked.Tail, "~/certs", "--pass-env HOME", "--plan-key-file", "local_file.written (replace)")
		if len(blocked.Resources) != 4 {
			t.Errorf("the blocked resources are %v", blocked.Resources)
		}
		harness.WantFile(t, filepath.Join(p.Dir, "home/written"), "kept")
		if planned := p.Must(t, 0, "plan", "--pass-env=HOME").Result.Plan; !planned.Empty() {
			t.Errorf("with the real home, the plan is %+v", planned)
		}

		key := "--plan-key-file=" + p.PlanKey(t)
		p.Must(t, 0, "apply", key, "--expect-plan="+p.Must(t, 0, "plan", key).Result.Plan.Hash)
		harness.WantGone(t, filepath.Join(p.Dir, "home/written"))
	})
}

func TestGuardOfTheHomeLetsIntendedReplacementsPass(t *testing.T) {
	const files = `
-- main.tf --
locals { unseen = "~/.kube/config" }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "test -e DIR/works" }
}
-- ../home/.kube/config --
`
	on(t, all, files, func(t *testing.T, p project) {
		p.Env = append(p.Env, "HOME="+filepath.Join(p.Dir, "home"))
		p.Must(t, 1, "apply")
		must(t, os.WriteFile(filepath.Join(p.Dir, "works"), nil, 0o600))
		for _, flags := range [][]string{nil, {"--replace=terraform_data.a"}} { // the first time, it is tainted
			if o := p.Must(t, 0, "apply", flags...); o.Result.Plan.Replace != 1 {
				t.Errorf("with %v, the plan is %+v", flags, o.Result.Plan)
			}
		}
	})
}

func TestDriftCheckOfAnEmptyStateWithImportBlocks(t *testing.T) {
	const files = `
-- main.tf --
import {
  to = random_id.a
  id = "p-9hUg"
}
resource "random_id" "a" { byte_length = 4 }
`
	on(t, all, files, func(t *testing.T, p project) {
		has(t, p.local(t, 0, "config", "drift", "--fail-on-drift"), "no drift; 1 to import; the state is empty\n")
		p.local(t, 0, "config", "apply")
		has(t, p.local(t, 0, "config", "drift"), "no drift\n")
	})
}

func TestDriftCheckSeesThatAnEncryptedStateIsEmpty(t *testing.T) {
	const files = `
-- main.tf --
terraform {
  encryption {
    key_provider "pbkdf2" "k" {
      passphrase = "0123456789abcdef"
      iterations = 200000
    }
    method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
    state { method = method.aes_gcm.m }
    plan { method = method.aes_gcm.m }
  }
}
resource "terraform_data" "a" {}
`
	on(t, newestTofu, files, func(t *testing.T, p project) {
		o := p.Must(t, 0, "drift")
		has(t, o.Stderr, `msg="drift check" detected=true resources=1 imports=0 emptyState=true`)
		if !o.Result.Drift.EmptyState {
			t.Errorf("the drift is %+v", o.Result.Drift)
		}
	})
}
