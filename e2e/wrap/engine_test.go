//go:build privileged

package wrap

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// startStep runs a command as Argo does: below a process 1 that passes SIGTERM on to the command's process group.
func (s *site) startStep(command ...string) *pod {
	const argoexec = `trap 'kill -TERM -$!' TERM; setsid "$@" & while kill -0 $! 2>/dev/null; do wait $!; code=$?; done; exit $code`
	s.isBare = true
	return s.startCommand(append([]string{"bash", "-c", `exec -a /var/run/argo/argoexec sh -c "$0" sh "$@"`, argoexec}, command...)...)
}

func (s *site) wrapped(script string) []string {
	return []string{tools.Build(s, "./cmd/captf-runner"), "wrap", "--", "sh", "-ec", script}
}

func TestCancelledStepAppliesNothing(t *testing.T) {
	script := "trap '$TF version' EXIT INT TERM\n" + opening("s3") + "sh -c 'touch $PROBE_GATES/waits; sleep 20'\n" + applyProd
	s := newSite(t, tools.AnyRuntime(t), scriptRepo("s3", twoFiles))
	for _, command := range [][]string{{"sh", "-ec", script}, s.wrapped(script)} {
		p := s.startStep(command...)
		p.await("the script's wait", func() bool { return os.Remove(s.path("gates/waits")) == nil })
		p.signal(syscall.SIGTERM)
		if code := p.wait(); code == 0 || len(s.calls()) > 0 {
			t.Errorf("exit %d after the changes %q\n%s", code, s.calls(), p)
		}
		p.says("on linux")
	}
}

func TestRetriedStepHasTheNameOfItsKilledPod(t *testing.T) {
	t.Parallel()
	run := func(flags string) func(*site) []string {
		return func(s *site) []string {
			return append([]string{tools.Build(s, "./cmd/captf-runner")}, strings.Fields("run --op=apply --root=app --stack=demo --on-unknown=stop --lock-timeout=1 "+
				"--var=content=one --pass-env=TF_VAR_* --workdir=/var/run/tmp/work --result=/dev/null --bin="+s.runtime.Path+" --cli-config="+s.path("cli.tfrc")+flags)...)
		}
	}
	wrap := func(backend string) func(*site) []string {
		return func(s *site) []string { return s.wrapped(opening(backend) + applyProd) }
	}
	for name, c := range map[string]struct {
		repo    map[string]string
		command func(*site) []string
	}{
		"wrap on S3":      {scriptRepo("s3", withScript), wrap("s3")},
		"wrap on Secrets": {scriptRepo("kubernetes", withScript), wrap("kubernetes")},
		"run on S3":       {scriptRepo("s3", withScript), run(" --own-backend")},
		"run on Secrets":  {map[string]string{"app/main.tf": withScript}, run("")},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				s := newSite(t, runtime, c.repo)
				s.podName = "workflow-tf-1234"
				reached, open := s.gate("script")
				killed := s.startStep(c.command(s)...)
				reached(killed)
				killed.awaitJournal(restsAt("terraform_data.script"))
				killed.kill()
				open()
				s.check(s.client.CoreV1().Pods(s.namespace).Delete(t.Context(), s.podName, metav1.DeleteOptions{}))
				s.check(os.RemoveAll(s.path(s.podName)))
				time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // a pod's times are cut to seconds
				s.startStep(c.command(s)...).ends(0).isProtected()
				if calls := fmt.Sprint(s.calls()); strings.Count(calls, "create") != 2 || s.isLocked() {
					t.Errorf("the changes are %s, and the state is locked: %t", calls, s.isLocked())
				}
			})
		})
	}
}
