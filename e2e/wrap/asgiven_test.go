//go:build privileged

package wrap

import (
	"cmp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// chatty prints more than a pipe holds, shows what a provisioner inherits, and fails in its last create.
const chatty = probeProvider + `
variable "content" { default = "not from the shim" }
variable "fail" { default = "create" }
resource "probe_file" "first" {
  path    = "${var.world}/first"
  content = join("\n", [for i in range(1000) : format("%s %080d", var.content, i)])
  provisioner "local-exec" { command = "echo got $TF_CLI_ARGS_apply" }
}
resource "probe_file" "second" {
  path       = "${var.world}/second"
  fail       = var.fail
  depends_on = [probe_file.first]
}
output "bucket" { value = "acme-terraform-logs" }
`

// The image's runtime is a shim that adds a variables file, and refuses a destroy. The script reads slowly.
func TestOwnCommandPrintsItsOwnBytes(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		bareAndWrapped(t, runtime, scriptRepo("s3", chatty), func(s *site) []string {
			s.useShim(`if [ $1 = destroy ]; then echo never >&2; exit 7; fi; exec $real "$@" -var-file=prod.tfvars`)
			s.env = append(s.env, "AWS_ROLE_SESSION_NAME=terraform", "TF_CLI_ARGS_apply=-auto-approve")
			p := s.run(7, opening("s3")+`
				{ $TF apply || echo "exit $?"; } | { sleep 3; while IFS= read -r line; do printf '%s\n' "$line"; done; }
				$TF apply -var fail=
				$TF destroy -auto-approve`,
			).says("one 0000", "got -auto-approve", "told to fail", "exit 1", "acme-terraform-logs", "never")
			s.wantNothingLeft()
			return append(p.streams(), s.calls()...)
		})
	})
}

// The runner's own commands, with -json, have to do the same to the objects, and print the same outputs.
func TestWhereTheTextCannotServe(t *testing.T) {
	const tunnel = `
		data "external" "tunnel" { program = ["sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $! >tunnel; echo {}"] }
		resource "terraform_data" "client" {
		  provisioner "local-exec" { command = "kill -0 $(cat tunnel)" }
		}
		output "bucket" { value = "acme-terraform-logs" }`
	for name, c := range map[string]struct{ runtime, flag, before string }{
		"it serves": {}, "it serves Terraform": {runtime: "terraform"},
		"a log": {before: "export TF_LOG=error"}, "no diff": {flag: "--keep-diff=false"}, "no terminals": {before: "mount -t tmpfs none /dev/pts"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runtime := tools.Runtime{Name: cmp.Or(c.runtime, "tofu"), Path: tools.Bin(t, cmp.Or(c.runtime, "tofu"))} // not behind a script, so that it plans separately
			bareAndWrapped(t, runtime, scriptRepo("s3", twoFiles+tunnel), func(s *site) []string {
				s.useMirror(tools.Mirror(t), tools.Providers(t))
				s.flags, s.env = strings.Fields(c.flag), append(s.env, "AWS_ROLE_SESSION_NAME=terraform")
				p := s.run(0, opening("s3")+c.before+"\n$TF apply -no-color -auto-approve -var content=one").isProtected()
				if isReworded := strings.Contains(p.stdout.String(), ": (local-exec): "); isReworded != (!s.isBare && c.flag+c.before != "") {
					t.Errorf("the output is reworded: %t\n%s", isReworded, p)
				}
				_, outputs, _ := strings.Cut(p.stdout.String(), "\nOutputs:\n")
				return append(s.calls(), outputs)
			})
		})
	}
}

func TestLargePlanStartsTwiceOnlyIfThatIsSafe(t *testing.T) {
	const large = probeProvider + `
		resource "probe_file" "many" {
		  count   = 400
		  path    = "${var.world}/${count.index}"
		  content = format("%0800d", 1)
		}`
	for name, c := range map[string]struct {
		shim, input string
		restarts    bool
	}{
		"exec": {`exec $real "$@"`, "", true}, "a pipe": {`exec $real "$@"`, "true |", false}, "no exec": {`$real "$@"; exit`, "", false},
		"a harmless error": {`TF_PLUGIN_CACHE_DIR=/dev/null/missing exec $real "$@"`, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				s := newSite(t, runtime, scriptRepo("s3", large))
				s.useShim(c.shim)
				p := s.run(0, opening("s3")+c.input+"$TF apply -auto-approve")
				hasOtherError := strings.Count(p.String(), "Error") != strings.Count(p.String(), "Error: The specified plugin cache")
				if strings.Contains(p.stderr.String(), "starting it again") != c.restarts || len(s.calls()) != 400 || hasOtherError {
					t.Errorf("%d calls, and the log:\n%s", len(s.calls()), &p.stderr)
				}
				s.wantNothingLeft()
			})
		})
	}
}

func TestLargePlanThatFailsPrintsItsOwnBytes(t *testing.T) {
	const root = probeProvider + `
		resource "terraform_data" "many" {
		  count = 400
		  input = format("%0800d", 1)
		}
		resource "probe_file" "last" {
		  path       = "last"
		  fail       = "plan"
		  depends_on = [terraform_data.many]
		}`
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		bareAndWrapped(t, runtime, scriptRepo("s3", root), func(s *site) []string {
			return s.run(1, opening("s3")+"$TF apply -auto-approve").says("many[399]", "told to fail").streams()
		})
	})
}
