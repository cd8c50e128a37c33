//go:build matrix

package cloud

import (
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// killUnsaved kills an apply that has reached the gate of [site.gateAfter], and has saved nothing.
func (s *site) killUnsaved(t *testing.T, flags ...string) {
	t.Helper()
	s.killWhen(t, "the gate is reached", func(r journal.Run) bool {
		return slices.ContainsFunc(r.Entries, func(e journal.Entry) bool { return e.Provisioning })
	}, append(flags, "--checkpoint=false")...)
	harness.Overwrite(t, s.Files+"/open", "")
}

// gateAfter adds a resource that keeps an apply from ending until [site.killUnsaved] has killed it.
func (s *site) gateAfter(t *testing.T, resources string) {
	s.Write(t, "gate.tf", `resource "terraform_data" "gate" {
  depends_on = [`+resources+`]
  provisioner "local-exec" { command = "test -e `+s.Files+`/open || sleep 600" }
}`)
}

func wantAsked(t *testing.T, o harness.Outcome, at, attribute string) {
	t.Helper()
	if !slices.Equal(asked(o), []string{at}) || !strings.Contains(o.Stdout, " its "+attribute+",") {
		t.Fatalf("want one question, about the %s of %s\n%s", attribute, at, o)
	}
}

// wantStale checks which resources a text names as keeping an old secret.
func wantStale(t *testing.T, text string, want ...string) {
	t.Helper()
	if got := strings.Count(text, " keeps its old "); got != len(want) {
		t.Errorf("%d resources keep an old secret, want %d\n%s", got, len(want), text)
	}
	wantSaid(t, text, want...)
}

func wantSaid(t *testing.T, text string, want ...string) {
	t.Helper()
	for _, words := range want {
		if !strings.Contains(text, words) {
			t.Errorf("want %q in\n%s", words, text)
		}
	}
}

const accessKeys = provider + `
resource "aws_iam_user" "ci" { name = "ci" }
resource "aws_iam_access_key" "used" { user = aws_iam_user.ci.name }
resource "aws_iam_access_key" "unused" { user = aws_iam_user.ci.name }
locals { key = aws_iam_access_key.used }
output "id" { value = aws_iam_access_key.unused.id }
output "secret" {
  value     = local.key.secret
  sensitive = true
}`

func TestAccessKeyWithoutItsSecretNeedsAnAnswer(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime.Name, accessKeys)
		s.gateAfter(t, "aws_iam_access_key.used, aws_iam_access_key.unused")
		s.killUnsaved(t)
		o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
		wantAsked(t, o, "aws_iam_access_key.used", "secret")
		s.WantState(t, "aws_iam_access_key.unused", "aws_iam_user.ci")
		if testing.Short() {
			return
		}
		s.answer(t, o, "to accept the object without its secret")
		o = s.Must(t, 0, "apply", s.nextJob(t)...)
		wantSaid(t, o.Stderr, "imported without its secret")
		harness.WantChanges(t, o, result.Changes{Add: 1}) // the gate
	})
}

func TestResumedApplyRefusesToLeaveAnOldSecret(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newState(t, runtime.Name, "")
		s.Mirror = tools.Providers(t)
		s.Write(t, "main.tf", fmt.Sprintf(`
provider "kubernetes" { config_path = %q }
resource "random_password" "db" { length = 20 }
resource "kubernetes_secret_v1" "ignores" {
  metadata {
    name      = "ignores"
    namespace = %q
  }
  data = { password = random_password.db.result }
  lifecycle { ignore_changes = [data] }
}`, s.kube.Kubeconfig, s.kube.Object.Namespace))
		s.gateAfter(t, "kubernetes_secret_v1.ignores")
		approved := s.approve(t)
		s.killUnsaved(t, approved...)
		o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, approved...)...)
		wantStale(t, o.LastLine(), "kubernetes_secret_v1.ignores keeps its old data, although random_password.db")
		s.WantState(t, "kubernetes_secret_v1.ignores")
	})
}

func TestPasswordThroughALocalIsTheSameInBothSecrets(t *testing.T) {
	s := newState(t, "terraform", "")
	s.Mirror = tools.Providers(t)
	secret := func(name, more string) string {
		return fmt.Sprintf("resource \"kubernetes_secret_v1\" %[1]q {\n metadata {\n name = %[1]q\n namespace = %q\n }\n data = { password = local.password }\n %s\n}\n",
			name, s.kube.Object.Namespace, more)
	}
	s.Write(t, "main.tf", fmt.Sprintf(`
provider "kubernetes" { config_path = %q }
resource "random_password" "db" { length = 20 }
locals { password = random_password.db.result }
`, s.kube.Kubeconfig)+secret("ignores", "lifecycle { ignore_changes = [data] }")+secret("follows", "")+secret("later", "depends_on = [terraform_data.gate]"))
	s.gateAfter(t, "kubernetes_secret_v1.ignores, kubernetes_secret_v1.follows")
	s.killUnsaved(t)
	o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
	wantSaid(t, o.Stdout, "it would keep its old data, although random_password.db")
	s.WantState(t, "kubernetes_secret_v1.follows")
}

func TestSecretThatOnlyAProvisionerUsesNeedsAnAnswer(t *testing.T) {
	s := newSite(t, "terraform", provider+`
resource "aws_iam_user" "ci" { name = "ci" }
resource "aws_iam_access_key" "ci" { user = aws_iam_user.ci.name }
resource "terraform_data" "login" {
  depends_on = [terraform_data.gate]
  provisioner "local-exec" { command = "test -n '${aws_iam_access_key.ci.secret}'" }
}`)
	s.gateAfter(t, "aws_iam_access_key.ci")
	s.killUnsaved(t)
	wantAsked(t, s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...), "aws_iam_access_key.ci", "secret")
}

// onServices runs each test with both runtimes, against one PostgreSQL and one Vault.
func onServices(t *testing.T, root string, tests map[string]func(*testing.T, *serviceSite)) {
	t.Parallel()
	servers := startServices(t)
	for name, test := range tests {
		for _, runtime := range tools.Runtimes(t) {
			t.Run(name+"/"+runtime.Name, func(t *testing.T) { test(t, servers.use(t, newState(t, runtime.Name, root))) })
		}
	}
}

func (s *serviceSite) wantDead(t *testing.T, want ...string) {
	t.Helper()
	if dead := s.deadCredentials(t); !slices.Equal(dead, want) {
		t.Errorf("these credentials do not log in: %q, want %q", dead, want)
	}
}

const rotatedToken = `
variable "day" { default = 1 }
resource "vault_token" "ci" {
  display_name = "${var.name}-${var.day}"
  policies     = ["ci"]
  lifecycle { create_before_destroy = true }
}
resource "vault_kv_secret_v2" "ci" {
  mount     = "secret"
  name      = "${var.name}/ci"
  data_json = jsonencode({ token = vault_token.ci.client_token })
}
output "tokens" {
  value     = { ci = vault_token.ci.client_token }
  sensitive = true
}`

func TestTokenWithoutItsSecretStaysOutOfTheState(t *testing.T) {
	onServices(t, rotatedToken, map[string]func(*testing.T, *serviceSite){
		"a rotation leaves the working token alone": func(t *testing.T, s *serviceSite) {
			s.Must(t, 0, "apply")
			isHeld, release := s.hold(t, "/secret/data/")
			s.killWhen(t, "the new token is stored", func(journal.Run) bool { return isHeld() }, "--var", "day=2", "--checkpoint=false")
			release()
			var o harness.Outcome
			for _, op := range []string{"apply", "recover", "apply"} { // only a person ends the question
				o = s.Must(t, result.ExitPerson, op, s.nextJob(t, "--var", "day=2")...)
				wantAsked(t, o, "vault_token.ci", "client_token")
			}
			s.wantDead(t)

			s.askVault(t, adminSecret, http.MethodPost, "auth/token/revoke-accessor", `{"accessor": "`+s.accessors(t, s.name+"-2")[0]+`"}`)
			s.answer(t, o, "delete the object, and then run")
			s.Must(t, 0, "apply", s.nextJob(t, "--var", "day=2")...)
			s.wantDead(t)
			if old := s.accessors(t, s.name+"-1"); len(old) > 0 {
				t.Errorf("the old token is left: %v", old)
			}
		},
		"a destroy imports it, and is not approved": func(t *testing.T, s *serviceSite) {
			s.gateAfter(t, "vault_kv_secret_v2.ci")
			s.killUnsaved(t)
			key := []string{"--plan-key-file", s.PlanKey(t)}
			s.Must(t, result.ExitPerson, "destroy", s.nextJob(t, append(key, "--expect-plan", "p3:"+strings.Repeat("0", 64))...)...)
			s.WantState(t, "vault_kv_secret_v2.ci", "vault_token.ci")
			wantAsked(t, s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...), "vault_token.ci", "client_token")

			hash := s.Must(t, 0, "plan", append(key, "--destroy")...).Result.Plan.Hash
			s.Must(t, 0, "destroy", append(key, "--expect-plan", hash)...)
			if left := s.accessors(t, s.name+"-1"); len(left) > 0 || s.kube.Journal(t).Pending() {
				t.Errorf("the destroy has left %v, and the journal %+v", left, s.kube.Journal(t))
			}
		},
		"a person imports it, and a destroy takes it": func(t *testing.T, s *serviceSite) {
			isHeld, release := s.hold(t, "/token/create")
			s.killWhen(t, "the token is made", func(r journal.Run) bool { return isHeld() && slices.ContainsFunc(r.Entries, journal.Entry.Begun) })
			release()
			s.Must(t, result.ExitPerson, "apply", s.nextJob(t, "--on-unknown", "stop")...)
			mustRun(t, exec.Command(tools.Build(t, "./cmd/captf"), "state", "recover", "--kubeconfig", s.kube.Kubeconfig, "-n", s.kube.Object.Namespace,
				"--suffix", s.kube.Suffix, "--import", "vault_token.ci="+s.accessors(t, s.name+"-1")[0]))
			wantAsked(t, s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...), "vault_token.ci", "client_token")
			s.Must(t, 0, "destroy", s.nextJob(t)...)
			if left := s.accessors(t, s.name+"-1"); len(left) > 0 {
				t.Errorf("the destroy has left %v", left)
			}
		},
	})
}

// The role of an account ignores changes to its password. That of follows does not.
const roles = `
variable "roles" { default = true }
module "accounts" {
  source = "./accounts"
  name   = var.name
  roles  = var.roles
}
resource "random_password" "follows" { length = 20 }
resource "postgresql_role" "follows" {
  count    = var.roles ? 1 : 0
  name     = "${var.name}_follows"
  login    = true
  password = random_password.follows.result
}
output "passwords" {
  value     = { follows = random_password.follows.result, app = module.accounts.password }
  sensitive = true
}`

const accounts = `
variable "name" {}
variable "roles" {}
resource "random_password" "of" {
  for_each = toset(["app"])
  length   = 20
}
resource "postgresql_role" "of" {
  for_each = toset(var.roles ? ["app"] : [])
  name     = "${var.name}_${each.key}"
  login    = true
  password = random_password.of[each.key].result
  lifecycle { ignore_changes = [password] }
}
output "password" { value = random_password.of["app"].result }`

func TestRoleThatKeepsALostPassword(t *testing.T) {
	const role = `module.accounts.postgresql_role.of["app"]`
	stale := []string{role + ` keeps its old password, although module.accounts.random_password.of["app"]`}
	warnings := func(o harness.Outcome) string { return strings.ReplaceAll(o.Stderr, `\"`, `"`) }
	kill := func(t *testing.T, s *serviceSite) (approved []string) {
		s.Write(t, "accounts/main.tf", accounts)
		s.gateAfter(t, "module.accounts, postgresql_role.follows")
		approved = s.approve(t)
		s.killUnsaved(t, approved...)
		return approved
	}
	onServices(t, roles, map[string]func(*testing.T, *serviceSite){
		"an apply asks, and its advice works": func(t *testing.T, s *serviceSite) {
			kill(t, s)
			o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
			wantSaid(t, o.Stdout, "it would keep its old password")
			s.query(t, "DROP ROLE "+s.name+"_app")
			s.answer(t, o, "once it is gone, dismiss it")
			s.Must(t, 0, "apply")
			s.wantDead(t)
		},
		"a resumed apply stops, and its advice works": func(t *testing.T, s *serviceSite) {
			approved := kill(t, s)
			wantSaid(t, s.Must(t, result.ExitPerson, "recover", s.nextJob(t)...).Stdout, "it would keep its old password")
			wantStale(t, s.Must(t, result.ExitPerson, "apply", s.nextJob(t, approved...)...).LastLine(), stale...)
			wantStale(t, warnings(s.Must(t, 0, "plan", s.nextJob(t, "--plan-key-file", s.PlanKey(t))...)), stale...)
			wantStale(t, warnings(s.Must(t, 0, "apply", s.nextJob(t, s.approve(t, "--replace", role)...)...)))
			s.wantDead(t)
		},
		"a password that was saved is no obstacle": func(t *testing.T, s *serviceSite) {
			s.Write(t, "accounts/main.tf", accounts)
			s.Must(t, 0, "apply", "--var", "roles=false")
			approved := kill(t, s)
			o := s.Must(t, 0, "apply", s.nextJob(t, approved...)...)
			wantStale(t, o.Stderr)
			if !slices.Contains(fates(o, result.FateImported), role) {
				t.Errorf("the role was not imported\n%s", o)
			}
			s.wantDead(t)
		},
	})
}

// The provider ignores a stop, and sends one statement for each argument. If the runner killed it, the second would be left out.
func TestUpdateThatIgnoresAStopFinishes(t *testing.T) {
	const database = `
variable "open" { default = true }
resource "postgresql_database" "shop" {
  name              = var.name
  connection_limit  = var.open ? 10 : 0
  allow_connections = var.open
}`
	// pauses outlasts the five seconds in which a stop pauses the runtime and then the providers.
	const pauses = 8 * time.Second
	onServices(t, database, map[string]func(*testing.T, *serviceSite){"postgresql": func(t *testing.T, s *serviceSite) {
		s.Must(t, 0, "apply")
		isHeld, release := s.hold(t, "ALTER DATABASE")
		l := s.Start(t, "apply", "--var", "open=false")
		l.AwaitLong(t, "the first statement is sent", isHeld)
		l.Signal(t, syscall.SIGTERM)
		time.Sleep(pauses)
		release()
		o := l.Finish(t)
		if got := s.query(t, "SELECT datconnlimit, datallowconn FROM pg_database WHERE datname = '"+s.name+"'"); got != "0|f" {
			t.Errorf("the database has %s, want both new values\n%s", got, o)
		}
		harness.WantChanges(t, s.Must(t, 0, "apply", "--var", "open=false", "--refresh=false"), result.Changes{}) // the state has them too
	}})
}
