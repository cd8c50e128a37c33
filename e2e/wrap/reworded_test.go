//go:build privileged

package wrap

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// rewordings has what a later runtime might change: an expression of sed for its text, and one for its log.
var rewordings = map[string][2]string{
	"nothing":      {},
	"totals":       {`s/Apply complete! Resources/Done/`},
	"progress":     {`s/: (Creating|Creation|Still|Destroying|Destruction)/ is at \1/`},
	"ends":         {`s/(Creation|Destruction) complete/\1 done/`},
	"headings":     {`s/(will|must) be/is to be/`},
	"log's starts": {"", `s/applying the planned/making the/`},
	"log's errors": {"", `s/" error: /" has failed: /`},
}

// claimLater puts a script in the runtime's place that says it is version 1.99, and rewords an apply.
func (s *site) claimLater(rewording [2]string) {
	shim := s.path("bin/" + s.runtime.Name)
	s.check(os.Remove(shim))
	s.check(os.WriteFile(shim, fmt.Appendf(nil, `#!/bin/bash
set -o pipefail
real=%q text=%q log=%q
case $1 in
version) $real "$@" | sed -E '1,2s/1\.[0-9]+\.[0-9]+(-[a-z0-9]+)?/1.99.0/'; exit ;;
apply) ;;
*) exec $real "$@" ;;
esac
if [ -n "$TF_LOG_PATH" ] && [ -n "$log" ]; then
	pipe=$(mktemp -u) && mkfifo $pipe
	sed -uE "$log" <$pipe >$TF_LOG_PATH &
	export TF_LOG_PATH=$pipe
fi
$real "$@" | sed -uE "$text"
code=$?
wait
exit $code
`, s.runtime.Path, rewording[0], rewording[1]), 0o755))
}

// twoDays replaces both files on its second day, and creates them before it deletes the old ones.
const twoDays = probeProvider + `
variable "day" { type = number }
variable "fail" { default = "" }
resource "probe_file" "first" { path = "${var.world}/first${var.day}" }
resource "probe_file" "second" {
  path    = "${var.world}/second${var.day}"
  content = probe_file.first.id
  fail    = var.fail
  lifecycle { create_before_destroy = true }
}
`

func eachRewording(t *testing.T, test func(*testing.T, tools.Runtime, [2]string)) {
	t.Parallel()
	for name, rewording := range rewordings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) { test(t, runtime, rewording) })
		})
	}
}

func TestRewordedRuntimeUndisturbed(t *testing.T) {
	eachRewording(t, func(t *testing.T, runtime tools.Runtime, rewording [2]string) {
		bareAndWrapped(t, runtime, scriptRepo("s3", twoDays), func(s *site) []string {
			s.claimLater(rewording)
			p := s.run(0, opening("s3")+`
				$TF apply -no-color -auto-approve -var day=1 -var fail=create || echo "exit $?"
				$TF apply -no-color -auto-approve -var day=1
				echo answered | $TF apply -no-color -auto-approve -var day=2
				$TF apply -no-color -auto-approve -var day=2`,
			).isProtected().says("exit 1")
			if !s.isBare {
				p.says("newer than any that the runner was tested with")
			}
			s.wantNothingLeft()
			return append(s.calls(), regexp.MustCompile(`deposed object \w+`).ReplaceAllString(p.streams()[0], ""))
		})
	})
}

// Another stack makes the Secret after this apply has begun, so its age does not show that it is foreign. The kill comes
// after that create has failed, and during a replacement.
func TestRewordedRuntimeIsKilled(t *testing.T) {
	const secret = ownCluster + `
		resource "kubernetes_secret_v1" "taken" {
		  count = %s
		  metadata {
		    namespace = local.namespace
		    name      = "taken"
		    labels    = { day = 1 }
		  }
		  depends_on = [%s]
		}`
	eachRewording(t, func(t *testing.T, runtime tools.Runtime, rewording [2]string) {
		s := newSite(t, runtime, scriptRepo("s3", twoDays+fmt.Sprintf(secret, "var.day - 1", "probe_file.first")))
		s.repo["other/main.tf"], s.flags = fmt.Sprintf(secret, "1", ""), []string{"--search-delay=1ms"}
		s.useMirror(tools.Mirror(t), tools.Providers(t))
		s.claimLater(rewording)
		s.grantListCRDs()
		apply := opening("s3") + "$TF apply -no-color -auto-approve -var day="
		s.run(0, apply+"1")
		begun, goOn := s.gate("before-create-first2")
		inFlight, open := s.gate("after-create-second2")
		killed := s.start(apply + "2")
		begun(killed)
		s.run(0, "cd other; $TF init; $TF apply -auto-approve")
		goOn()
		inFlight(killed)
		killed.await("both creates", func() bool {
			facts, hasEnded := s.recorded(), regexp.MustCompile("Status:unknown|Failed:true").MatchString
			return hasEnded(facts["kubernetes_secret_v1.taken[0]"]) && hasEnded(facts["probe_file.second"])
		})
		killed.kill()
		open()

		asked := s.run(4, apply+"2").says("probe_file.second")
		created := slices.DeleteFunc(s.calls(), func(call string) bool { return !strings.HasPrefix(call, "create") })
		wantSame(t, "the creates", []string{"create first1\n", "create first2\n", "create second1\n", "create second2\n"}, created)
		if slices.Contains(s.states()["env:/prod/app"], "kubernetes_secret_v1.taken") {
			t.Errorf("the other stack's Secret was imported\n%s", asked)
		}
	})
}
