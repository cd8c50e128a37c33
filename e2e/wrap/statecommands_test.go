//go:build privileged

package wrap

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// withScript is twoFiles with a provisioner after the first file, which the gate "script" holds. A kill there needs no
// person.
var withScript = strings.Replace(twoFiles, `/second"`, `/second"`+"\ndepends_on = [terraform_data.script]", 1) + `
resource "terraform_data" "script" {
  provisioner "local-exec" { command = "cd ${var.gates}; while [ -e script ]; do touch script.reached; sleep 0.05; done" }
  depends_on = [probe_file.first]
}`

// killInScript kills the first apply of withScript.
func (s *site) killInScript(script string) {
	reached, open := s.gate("script")
	killed := s.start(script)
	reached(killed)
	killed.awaitJournal(restsAt("terraform_data.script"))
	killed.kill()
	open()
}

// After a kill, each script has to do what it does bare, on a state that has the first file and no lock.
func TestStateCommandAfterAKill(t *testing.T) {
	t.Parallel()
	const forget = "$TF state rm probe_file.first || true; $TF destroy -auto-approve || true"
	for name, c := range map[string]struct {
		script string
		codes  []int // of the pods under wrap
	}{
		"rm":       {forget, []int{3, 0}},
		"unlocked": {forget, []int{3, 0}},
		"import":   {"printf 'prod one' >$TF_VAR_world/second; $TF import probe_file.second $TF_VAR_world/second || true; $TF apply -auto-approve", []int{3, 0}},
		"refresh":  {"$TF refresh; $TF apply -auto-approve", []int{0}},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				bareAndWrapped(t, runtime, scriptRepo("s3", withScript), func(s *site) []string {
					s.env, s.flags = append(s.env, "TF_VAR_content=one"), []string{"--checkpoint=false", "--search-delay=1ms"}
					if s.isBare {
						s.run(0, opening("s3")+"$TF apply -auto-approve -target=probe_file.first\n"+c.script)
						return append(s.calls(), fmt.Sprint(s.states()))
					}
					s.killInScript(opening("s3") + "$TF apply -auto-approve")
					if name == "unlocked" { // as on a backend whose lock ends with its holder
						s.check(os.Remove(s.path("buckets/states/env:/prod/app.tflock")))
					}
					for _, code := range c.codes {
						s.run(code, opening("s3")+c.script).isProtected()
					}
					s.wantNothingLeft()
					return append(s.calls(), fmt.Sprint(s.states()))
				})
			})
		})
	}
}
