//go:build privileged

package wrap

import (
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// onEachBackend runs a test with both runtimes on both backends. With -short, each backend gets one runtime.
func onEachBackend(t *testing.T, test func(t *testing.T, backend string, runtime tools.Runtime)) {
	t.Parallel()
	for i, backend := range []string{"s3", "kubernetes"} {
		for k, runtime := range tools.Runtimes(t) {
			if !testing.Short() || i == k {
				t.Run(backend+"/"+runtime.Name, func(t *testing.T) { t.Parallel(); test(t, backend, runtime) })
			}
		}
	}
}

var advisedImport = regexp.MustCompile(`captf state recover .*--import .*`)

// The cloud has made the second file when the pod is killed. The probe provider has neither receipts nor a search, so a
// person has to answer.
func TestScript(t *testing.T) {
	onEachBackend(t, func(t *testing.T, backend string, runtime tools.Runtime) {
		s, begin := newSite(t, runtime, scriptRepo(backend, twoFiles)), opening(backend)
		s.flags = []string{"--search-delay=1ms"}
		reached, open := s.gate("after-create-second")
		killed := s.start(begin + planAndApply)
		reached(killed)
		killed.awaitJournal(restsAt("probe_file.second"))
		s.run(3, begin+planAndApply).says("Error acquiring the state lock", "pod "+killed.name+" still has the state after --lock-timeout")
		killed.kill()
		open()

		// Neither a plan that is not saved, nor the plan of the killed pod, gets past the dead lock.
		s.run(4, begin+`
			$TF plan -input=false -var-file=prod.tfvars
			$TF apply `+killed.checkout+`/app/plan`,
		).isProtected().says("an earlier apply was interrupted, and this plan", "plan again with -out")
		if !s.isLocked() {
			t.Error("the dead lock is gone, although nothing has been recovered")
		}

		asked := s.run(4, begin+planAndApply).says("probe_file.second")
		if strings.Contains(asked.String(), "Error") {
			t.Errorf("the recovery prints an error that a caller may take for its own\n%s", asked)
		}
		s.captf(advisedImport.FindString(asked.stderr.String()))
		s.run(0, begin+planAndApply).isProtected().says("Apply complete! Resources: 0 added", "Outputs:\n\ncontent = \""+backends[backend].workspace+" one\"\nhidden = <sensitive>\n")
		wantSame(t, "calls of the provider", []string{"create first\n", "create second\n"}, s.calls())
		s.wantNothingLeft()
	})
}

// varying matches what differs between two runs of a script: paths, times, and the lines that only a slow machine prints.
var varying = regexp.MustCompile(`(?m)/tmp/\S+/world|after \d+s|"@timestamp":"[^"]*"|"elapsed_seconds":\d+|(Acquiring|Releasing) state lock.*\n|^.*("state_lock_|: Still \w+ing).*\n`)

// streams returns a pod's standard output and standard error, without what varies.
func (p *pod) streams() []string {
	return []string{varying.ReplaceAllString(p.stdout.String(), ""), varying.ReplaceAllString(p.stderr.String(), "")}
}

func TestScriptUndisturbed(t *testing.T) {
	onEachBackend(t, func(t *testing.T, backend string, runtime tools.Runtime) {
		bare, s := newSite(t, runtime, scriptRepo(backend, twoFiles)), newSite(t, runtime, scriptRepo(backend, twoFiles))
		bare.isBare = true
		for _, step := range []struct {
			script string
			code   int
		}{
			{"$TF plan -no-color -var content=one -detailed-exitcode", 2},
			{planAndApply, 0},
			{"$TF plan -no-color -var content=one -detailed-exitcode", 0},
			{"$TF apply -json -auto-approve -var-file prod.tfvars -var content=two -parallelism=1", 0},
			{"cd ..; TF_CLI_ARGS_apply='-var content=lost' $TF -chdir=app apply -no-color -auto-approve -var-file=prod.tfvars", 0},
			{"echo 'content = \"lost\"' >terraform.tfvars; TF_VAR_content=lost $TF apply -no-color -auto-approve -var content=three", 0},
			{"$TF apply -no-color -auto-approve -var content=one -replace=probe_file.first -target=probe_file.first", 0},
			{"$TF apply -no-color -auto-approve -input=false", 1},
			{"$TF refresh -var content=one; $TF apply -refresh-only -auto-approve -var content=one", 0},
			{"echo answered | flock . $TF apply -auto-approve", 0},
			{"$TF plan -no-color -destroy -var content=one -target=probe_file.second -out=plan; $TF apply -no-color plan", 0},
			{"$TF destroy -no-color -auto-approve -var content=one", 0},
		} {
			want, got := bare.run(step.code, opening(backend)+step.script), s.run(step.code, opening(backend)+step.script).isProtected()
			wantSame(t, step.script, want.streams(), got.streams())
			wantSame(t, "calls of the provider", bare.calls(), s.calls())
			wantSame(t, "states", bare.states(), s.states())
			wantSame(t, "files of the checkout", filesIn(want.checkout), filesIn(got.checkout))
			s.wantNothingLeft()
		}
	})
}

// The script's tunnel has to outlive the save, also that of a command that has stepped aside.
func TestEviction(t *testing.T) {
	for name, flag := range map[string]string{"protected": "", "aside": "-backup=-"} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				s := newSite(t, runtime, scriptRepo("s3", twoFiles))
				script := opening("s3") + `
					(trap 'echo the tunnel ends; exit' TERM; while sleep 0.05; do :; done) &
					$TF apply -auto-approve -var-file=prod.tfvars ` + flag + ` || true
					echo the script goes on`
				reached, open := s.gate("before-create-first")
				s.repo["app/main.tf"] = strings.Replace(twoFiles, "content = var.content", "content = var.content\nstubborn = true", 1)
				evicted := s.start(script)
				reached(evicted)
				evicted.signal(syscall.SIGTERM)
				evicted.await("the stop", func() bool { return strings.Contains(evicted.String(), "Interrupt received") })
				if strings.Contains(evicted.String(), "the tunnel ends") {
					t.Errorf("the command has got its signal before the save\n%s", evicted)
				}
				open()
				evicted.ends(3).says("the tunnel ends")
				if strings.Contains(evicted.String(), "the script goes on") || s.isLocked() {
					t.Errorf("the script has gone on, or the state is locked\n%s", evicted)
				}
				s.run(0, script).says("1 added")
				wantSame(t, "calls of the provider", []string{"create first\n", "create second\n"}, s.calls())
				s.wantNothingLeft()
			})
		})
	}
}

// OpenTofu takes these spellings from 1.13 on. Any other runtime refuses them, and must change nothing under wrap either.
func TestOtherSpellingsOfChdir(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for _, chdir := range []string{"--chdir=app", "-chdir app"} {
			bare, s := newSite(t, runtime, scriptRepo("s3", twoFiles)), newSite(t, runtime, scriptRepo("s3", twoFiles))
			bare.isBare = true
			script := opening("s3") + "cd ..; $TF " + chdir + " apply -json -auto-approve -var-file=prod.tfvars"
			code := bare.start(script).wait()
			if code != 0 {
				s.run(code, script).says("without recovery")
				wantSame(t, "calls of the provider", bare.calls(), s.calls())
				continue
			}
			reached, open := s.gate("before-create-second")
			p := s.start(script)
			reached(p)
			p.awaitJournal(restsAt("probe_file.second"))
			open()
			p.ends(0).isProtected()
		}
	})
}
