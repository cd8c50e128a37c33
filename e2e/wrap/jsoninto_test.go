//go:build privileged

package wrap

import (
	"fmt"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// eachWithJSONInto runs a test on each runtime that has the flag -json-into.
func eachWithJSONInto(t *testing.T, test func(*testing.T, tools.Runtime)) {
	for _, release := range tools.Releases(t) {
		if release.Since("tofu", "1.12") {
			t.Run(release.String(), func(t *testing.T) { test(t, release.Runtime) })
		}
	}
}

// The plan is large enough for a watched apply to start twice.
func TestJSONIntoGetsItsEvents(t *testing.T) {
	const root = `resource "terraform_data" "a" { count = 210 }`
	eachWithJSONInto(t, func(t *testing.T, runtime tools.Runtime) {
		for into, stepsAside := range map[string]bool{
			"/dev/fd/3 3>events": true, "/dev/fd/4 4>events": true, "/dev/fd/5 5>events": true, "pipe & cat pipe >events": true,
			"/dev/fd/6 6>events": false, ">(cat >events)": false, "events": false,
		} {
			s := newSite(t, runtime, scriptRepo("s3", root))
			script := opening("s3") + "mkfifo pipe; $TF apply -auto-approve -json-into=" + into + "; wait; echo $(grep -c apply_complete events) events"
			if p := s.startCommand("bash", "-ec", script).ends(0).says("210 events"); strings.Contains(p.String(), "without recovery") != stepsAside {
				t.Errorf("into %s:\n%s", into, p)
			}
			s.wantNothingLeft()
		}
	})
}

func TestKilledApplyThatHasSteppedAsideKeepsItsLock(t *testing.T) {
	eachWithJSONInto(t, func(t *testing.T, runtime tools.Runtime) {
		for backend := range backends {
			bareAndWrapped(t, runtime, scriptRepo(backend, twoFiles), func(s *site) []string {
				script := opening(backend) + "TF_LOG=error " + applyProd + " -json-into=events"
				reached, open := s.gate("before-create-second")
				killed := s.start(script)
				reached(killed)
				killed.kill()
				open()
				hasFailed := s.start(script).wait() != 0
				return append(s.calls(), fmt.Sprint(hasFailed, s.isLocked()))
			})
		}
	})
}
