//go:build privileged

package wrap

import (
	"fmt"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// The script ignores that its destroy has failed. Bare, the lock of the killed apply keeps it from deleting the state.
func TestTeardownAfterAKillKeepsTheState(t *testing.T) {
	const teardown = "$TF destroy -auto-approve; $TF workspace select default; $TF workspace delete -force prod"
	for name, c := range map[string]struct {
		root, gate, address, before string
		code                        int
	}{
		"it has to run again": {withScript, "script", "terraform_data.script", "$TF state pull >backup; ", 3},
		"it needs a person":   {twoFiles, "after-create-second", "probe_file.second", "", 4},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				bareAndWrapped(t, runtime, scriptRepo("s3", c.root), func(s *site) []string {
					s.env, s.flags = append(s.env, "TF_VAR_content=one"), []string{"--checkpoint=false", "--search-delay=1ms"}
					reached, open := s.gate(c.gate)
					killed := s.start(opening("s3") + "$TF apply -auto-approve")
					if reached(killed); !s.isBare {
						killed.awaitJournal(restsAt(c.address))
					}
					killed.kill()
					open()
					script := opening("s3") + "set +e; " + c.before + teardown
					first := s.start(script)
					first.wait()
					_, isKept := s.states()["env:/prod/app"]
					if !s.isBare && isKept {
						if first.ends(c.code); c.code == 4 {
							s.captf(advisedImport.FindString(first.stderr.String()))
						}
						s.run(0, script).isProtected()
						if left := filesIn(s.path("world")); len(left) > 0 {
							t.Errorf("the teardown has left %v", left)
						}
					}
					return []string{fmt.Sprint("the state is kept: ", isKept)}
				})
			})
		})
	}
}
