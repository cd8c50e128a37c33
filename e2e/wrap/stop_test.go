//go:build privileged

package wrap

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// stubbornFiles is twoFiles, but a signal does not cancel the second create.
var stubbornFiles = strings.Replace(twoFiles, `/second"`, `/second"`+"\nstubborn = true", 1)

// Each pod is evicted during its second create, which ends three seconds later. $KEPT outlives the pod.
func TestEvictedScript(t *testing.T) {
	const (
		apply      = "$TF apply -auto-approve -var content=one"
		local      = "cd app; rm backend.tf; $TF init\n"
		forwarding = "sh ./inner & trap 'sleep 0.5; kill $!' TERM; wait || wait"
	)
	for name, c := range map[string]struct{ script, inner, shim string }{
		"copies its local state": {script: local + apply + " -backup=-; cp terraform.tfstate $KEPT"},
		"stores it in a trap":    {script: local + forwarding, inner: "trap 'trap - TERM; sleep 1 && cp terraform.tfstate $KEPT' TERM; " + apply},
		"forwards to a runtime":  {script: local + forwarding + "; cp terraform.tfstate $KEPT", inner: "exec $BIN/" + apply},
		"destroys after a failure": {
			script: opening("s3") + "trap 'exit 1' TERM; sh ./inner", inner: apply + " || $TF destroy -auto-approve -var content=one",
		},
		"steps aside behind a shim": {script: opening("s3") + apply + " -backup=-", shim: `$real "$@"; exit`},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				bareAndWrapped(t, runtime, scriptRepo("s3", stubbornFiles), func(s *site) []string {
					s.repo["app/inner"], s.env = c.inner, append(s.env, "BIN="+s.path("bin"), "KEPT="+s.path("buckets/states/kept"))
					if c.shim != "" {
						s.useShim(c.shim)
					}
					reached, open := s.gate("before-create-second")
					p := s.start(c.script)
					reached(p)
					p.evict()
					time.Sleep(3 * time.Second)
					open()
					p.wait()
					states := fmt.Sprint(s.states())
					if !strings.Contains(states, "probe_file.second") || strings.Contains(p.String(), "Two interrupts") {
						t.Errorf("the states are %s\n%s", states, p)
					}
					return append(s.calls(), states)
				})
			})
		})
	}
}

func TestKilledCommandThatHasSteppedAsideCreatesNothingMore(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		bareAndWrapped(t, runtime, scriptRepo("s3", twoFiles), func(s *site) []string {
			s.gate("before-create-second")
			s.run(0, opening("s3")+`
				timeout -s KILL 600 $TF apply -auto-approve -var content=one -backup=- &
				until [ -e $PROBE_GATES/before-create-second.reached ]; do sleep 0.05; done
				kill -ALRM $!; wait # the time is up
				sleep 1; rm $PROBE_GATES/*; sleep 2`)
			return s.calls()
		})
	})
}

// The shim neither becomes the runtime nor passes a signal on, and no kubelet ends the wait.
func TestTimeoutEndsAnApplyBehindAShim(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		bareAndWrapped(t, runtime, scriptRepo("s3", twoFiles), func(s *site) []string {
			s.useShim(`$real "$@"; exit`)
			s.gate("before-create-second")
			s.run(0, opening("s3")+`
				timeout 600 $TF apply -auto-approve -var content=one &
				until [ -e $PROBE_GATES/before-create-second.reached ]; do sleep 0.05; done
				timer=$!; (sleep 30; rm $PROBE_GATES/*) &
				kill -ALRM $timer; wait $timer || true`)
			return s.calls()
		})
	})
}
