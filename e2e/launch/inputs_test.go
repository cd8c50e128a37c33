//go:build integration

package launch

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/shell"
)

// secret creates a Secret with one variable, and gives that to the pods as a kubelet would.
func (s *site) secret(name, key, value string) {
	s.ownSecrets = append(s.ownSecrets, name)
	secret := &corev1.Secret{Name: name, StringData: map[string]string{key: value}}
	_, err := s.client.CoreV1().Secrets(s.object.Namespace).Create(s.Context(), secret, metav1.CreateOptions{})
	s.check(err)
	s.env = append(s.env, key+"="+value)
}

func TestShellVariablesHaveTheLowestPrecedence(t *testing.T) {
	s := newSerialSite(t, tools.AnyRuntime(t), `
variable "n" { default = 1 }
variable "empty" { default = "default" }
variable "file" {}
variable "flag" {}
variable "job" {}
resource "terraform_data" "a" { count = var.n }
output "all" { value = "${var.n},${var.empty},${var.file},${var.flag},${var.job}" }`)
	s.write("a.auto.tfvars", `file = "file"`)
	s.secret("values", "TF_VAR_job", "job")
	for name, value := range map[string]string{"n": "3", "empty": "", "file": "shell", "flag": "shell", "job": "shell", "other": "undeclared"} {
		t.Setenv("TF_VAR_"+name, value)
	}
	s.launch(0, "apply --image stock -f DIR --var flag=flag --env-from-secret values --pass-env TF_VAR_*", `all = "3,,file,flag,job"`, "3 added",
		"taken from your shell: TF_VAR_empty, TF_VAR_n", "precedence: TF_VAR_file, TF_VAR_flag", "environment: TF_VAR_job", "no such variable: TF_VAR_other")
	if strings.Contains(s.kept(), "undeclared") {
		t.Errorf("the record has\n%s", s.kept())
	}
	s.launch(0, "plan -f DIR --var flag=flag", "no changes")
	t.Setenv("TF_VAR_n", "1")
	s.launch(0, "drift -f DIR --fail-on-drift", "replace the variables of the last apply: TF_VAR_empty")
}

func TestPassedVariableNeverFallsBackToItsDefault(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "password" { default = "" }
output "length" { value = length(var.password) }`)
	s.secret("db", "TF_VAR_password", "hunter2")
	s.secret("more", "REGION", "north")
	s.launch(0, "apply --image stock -f DIR --env-from-secret db --pass-env TF_VAR_password", "length = 7")
	s.launch(0, "apply -f DIR", "length = 7")
	s.launch(0, "plan -f DIR --dry-run --env-from-secret more --env-from-secret db", "--pass-env=TF_VAR_password")
	s.launch(0, "plan -f DIR --dry-run --env-from-secret more", "--pass-env=TF_VAR_password")

	s.env = nil // the Secret has lost its key
	s.launch(2, "apply -f DIR", "nothing else sets password")
	s.launch(2, "apply -f DIR --env-from-secret more", "nothing else sets password")
	s.launch(0, "plan -f DIR --pass-env TF_VAR_password*")
	s.launch(0, "apply -f DIR --var password=other", "length = 5")
	s.launch(0, "refresh", "length = 5")
	s.write("main.tf", `output "length" { value = 0 }`)
	s.launch(0, "apply -f DIR", "length = 0")
}

func TestVariableInTheSecretIsNotDropped(t *testing.T) {
	t.Parallel()
	for _, root := range []string{"-f", "--module"} {
		t.Run(root, func(t *testing.T) {
			s := newSite(t, tools.AnyRuntime(t), `
variable "size" { default = 1 }
resource "terraform_data" "a" { count = var.size }`)
			s.secret("values", "TF_VAR_size", "2")
			apply := "apply --image stock --env-from-secret values " + root + " DIR"
			s.launch(2, apply, "TF_VAR_size is set", "--pass-env")
			s.launch(0, apply+" --pass-env TF_VAR_size", "2 added")
			s.env = append(s.env, "TF_ENCRYPTION=# added later")
			s.launch(2, apply, "TF_ENCRYPTION is set")
			s.launch(0, "destroy", "2 destroyed")
		})
	}
}

func TestModuleDoesWithoutAPassedVariable(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `variable "optional" { default = "" }`)
	s.secret("values", "TF_VAR_optional", "set")
	const apply = "apply --image stock --module DIR --env-from-secret values"
	s.launch(0, apply+" --pass-env TF_VAR_optional")
	s.env = nil // the Secret has lost its key
	s.launch(2, apply, "nothing else sets optional")
	s.launch(0, apply+" --keep-root=false")
	s.launch(0, apply)
}

func TestEphemeralShellVariableIsTakenEachTime(t *testing.T) {
	s := newSerialSite(t, tools.AnyRuntime(t), `
variable "tokens" {
  type      = list(string)
  ephemeral = true
}
resource "terraform_data" "a" {}`)
	t.Setenv("TF_VAR_tokens", `["hunter2"]`)
	for _, command := range []string{"apply --image stock -f DIR", "drift -f DIR", "destroy"} {
		s.launch(0, command, "taken from your shell: TF_VAR_tokens")
	}
}

// readsAround makes the site's folder envs/prod of a repository, with a root that reads a template only during
// the apply. top is its expression for the top of the repository.
func (s *site) readsAround(top string) {
	repos := gittest.New(s.T)
	repos.Commit("r", map[string]string{"templates/start.tpl": "${at} reviewed", "envs/prod/main.tf": `
locals { repo = ` + top + ` }
resource "terraform_data" "address" {}
resource "terraform_data" "server" { input = templatefile("${local.repo}/templates/start.tpl", { at = terraform_data.address.id }) }`})
	repos.Git("r", "reset", "--hard")
	s.dir = filepath.Join(repos.Git("r", "rev-parse", "--show-toplevel"), "envs/prod")
}

func TestApprovalCoversFilesAroundTheRoot(t *testing.T) {
	t.Parallel()
	for name, top := range map[string]string{"named": `"${path.module}/../.."`, "built": `dirname(dirname(abspath(path.root)))`} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, tools.AnyRuntime(t), "")
			s.readsAround(top)
			apply := "apply --image stock -f DIR --approve " + s.launch(0, "plan --image stock -f DIR")
			s.write("../../templates/start.tpl", "${at} unseen")
			s.launch(4, apply, "file ../../templates/start.tpl has changed")
			s.wantResources(0)
			s.write("../../templates/start.tpl", "${at} reviewed")
			s.launch(0, apply)
			s.wantResources(2)
		})
	}
}

func TestLocalApprovalCoversOnlyMentionedFilesAroundTheRoot(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), "")
	s.readsAround(`"${path.module}/../.."`)
	apply := "--local --op apply --expect-plan " + regexp.MustCompile(`p3:\w{64}`).FindString(s.runner(0, "--local --op plan"))
	s.write("../../templates/start.tpl", "${at} unseen")
	s.runner(4, apply)
	s.write("../../templates/start.tpl", "${at} reviewed")
	s.write("../../plan.log", "planned")
	s.write("plan.log", "planned")
	s.runner(0, apply)
}

func TestLaterRunsUseTheProvidersOfTheApply(t *testing.T) {
	const probe, platform = "example.test/captf/probe", runtime.GOOS + "_" + runtime.GOARCH
	const module = `
terraform {
  required_providers {
    probe = { source = "` + probe + `" }
  }
}
variable "path" {}
resource "probe_file" "a" { path = var.path }`
	eachRuntime(t, module, func(s *site) {
		mirror, started := s.TempDir(), filepath.Join(s.TempDir(), "started")
		s.env = []string{"CAPTF_PROVIDERS=" + mirror}
		release := func(version string) {
			program := filepath.Join(tools.Mirror(s), probe, "0.1.0", platform, "terraform-provider-probe_v0.1.0")
			starter := filepath.Join(mirror, probe, version, platform, "terraform-provider-probe_v"+version)
			filetest.Put(s.T, starter, "#!/bin/sh\nprintf "+version+" >"+shell.Quote(started)+"\nexec "+shell.Quote(program)+"\n")
			s.check(os.Chmod(starter, 0o700))
		}
		uses := func(version, command string) {
			s.Helper()
			s.launch(0, command)
			got, err := os.ReadFile(started)
			if string(got) != version {
				s.Errorf("%s used version %s (%v), want %s", command, got, err, version)
			}
			s.check(os.Remove(started))
		}
		apply := "apply --image stock -f DIR --var path=" + filepath.Join(s.TempDir(), "a")
		release("1.0.0")
		uses("1.0.0", apply)
		release("2.0.0")
		uses("1.0.0", "drift")
		s.write("main.tf", strings.Replace(module, "source =", `version = ">= 2", source =`, 1))
		uses("2.0.0", "drift -f DIR")
		s.write("main.tf", module+"\n"+`output "unplanned" { value = tonumber(var.path) }`)
		s.launch(1, apply)
		s.write("main.tf", module)
		uses("1.0.0", "drift -f DIR")

		s.write(".terraform.lock.hcl", `provider "`+probe+`" { version = "2.0.0" }`)
		uses("2.0.0", "drift -f DIR")
		s.check(os.Remove(filepath.Join(s.dir, ".terraform.lock.hcl")))
		s.check(os.RemoveAll(filepath.Join(mirror, probe, "1.0.0")))
		uses("2.0.0", "drift")

		release("1.0.0")
		uses("2.0.0", apply)
		release("3.0.0")
		uses("3.0.0", apply+" --target probe_file.a")
		release("4.0.0")
		uses("3.0.0", "destroy --approve "+s.launch(0, "plan --destroy"))
	})
}
