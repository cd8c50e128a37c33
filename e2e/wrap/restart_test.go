//go:build privileged

package wrap

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// restart kills the container, calls between, and starts the container again in the same pod, which never ends.
func (p *pod) restart(between func()) *pod {
	p.signal(syscall.SIGKILL)
	<-p.ended
	between()
	next := &pod{site: p.site, name: p.name, checkout: p.checkout, cmd: exec.Command(p.cmd.Path, p.cmd.Args[1:]...), ended: make(chan struct{})}
	next.cmd.Dir, next.cmd.Env, next.cmd.Stdout, next.cmd.Stderr = p.cmd.Dir, p.cmd.Env, &next.stdout, &next.stderr
	p.check(next.cmd.Start())
	go func() { _ = next.cmd.Wait(); close(next.ended) }()
	p.Cleanup(func() { _ = next.cmd.Process.Kill(); <-next.ended })
	return next
}

func TestRestartedContainer(t *testing.T) {
	onEachBackend(t, func(t *testing.T, backend string, runtime tools.Runtime) {
		s := newSite(t, runtime, scriptRepo(backend, twoFiles))
		s.flags = withoutQuestions
		p, open := s.startUntilSecond(opening(backend) + applyProd)
		p.restart(open).ends(0).isProtected().says("outcome=released")
		s.wantEachFileOnce()
	})
}

// A shell is process 1, so wrap cannot prove that the lock is dead. The script releases it, as it does without wrap.
func TestScriptReadsTheIDOfALock(t *testing.T) {
	onEachBackend(t, func(t *testing.T, backend string, runtime tools.Runtime) {
		for _, wraps := range []bool{false, true} {
			s, command := newSite(t, runtime, scriptRepo(backend, twoFiles)), "sh -e script; exit $?"
			if s.isBare = true; wraps {
				command = tools.Build(t, "./cmd/captf-runner") + " wrap " + strings.Join(withoutQuestions, " ") + " -- " + command
			}
			s.repo["script"] = opening(backend) + applyProd + ` 2>errors || cat errors
				$TF force-unlock -force $(awk '$1 == "ID:" { print $2 }' errors)
				` + applyProd
			reached, open := s.gate("before-create-first")
			p := s.start(command)
			if reached(p); wraps {
				p.awaitJournal(restsAt("probe_file.first"))
			}
			if p = p.restart(open).ends(0); wraps {
				p.isProtected().says("restartPolicy: Never")
			}
			s.wantEachFileOnce()
		}
	})
}

func TestPasswordInSecretsSurvivesAKill(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, scriptRepo("kubernetes", `
variable "content" {}
variable "world" {}
variable "gates" {}
resource "random_password" "admin" {
  length  = 20
  special = false
}
resource "terraform_data" "slow" {
  provisioner "local-exec" {
    command = "echo ${random_password.admin.result} >>${var.world}/used; cd ${var.gates}; touch slow.reached; while [ -e slow ]; do sleep 0.1; done"
  }
}`))
		s.useMirror(tools.Providers(t))
		reached, open := s.gate("slow")
		killed := s.start(opening("kubernetes") + applyProd)
		reached(killed)
		killed.kill()
		open()
		s.run(0, opening("kubernetes")+applyProd).isProtected()
		text, err := os.ReadFile(s.path("world/used"))
		if used := strings.Fields(string(text)); len(used) != 2 || used[0] != used[1] {
			t.Errorf("the passwords are %q: %v", used, err)
		}
	})
}
