//go:build integration

package launch

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// person is somebody with a shell, who pastes what captf advises.
type person struct {
	*site
	shell []string
	cwd   string // empty for a new folder with each command
}

func (s *site) newPerson() *person {
	kubeconfig := kubetest.Shared(s).Kubeconfig(s, s.object.Namespace, kubetest.ManifestRules(s, "launch.yaml")["captf-launch"])
	bin := s.TempDir()
	s.check(os.Symlink(tools.Build(s, "./cmd/captf"), filepath.Join(bin, "captf")))
	return &person{site: s, shell: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "KUBECONFIG=" + kubeconfig}}
}

// paste runs a line in a shell, with the pods of its Jobs.
func (p *person) paste(line string) (said string, code int) {
	cmd := exec.CommandContext(p.Context(), "sh", "-c", line)
	cmd.Env = p.shell
	cmd.Dir = cmp.Or(p.cwd, p.TempDir())
	ended := make(chan []byte, 1)
	go func() {
		out, _ := cmd.CombinedOutput() // the exit code tells
		ended <- out
	}()
	for {
		select {
		case out := <-ended:
			p.Logf("$ %s\n%s", line, out)
			return string(out), cmd.ProcessState.ExitCode()
		case <-time.After(50 * time.Millisecond):
			p.runPods()
		}
	}
}

func (p *person) wantSaid(line string, code int, says ...string) string {
	p.Helper()
	said, got := p.paste(line)
	for _, text := range says {
		if !strings.Contains(said, text) {
			p.Errorf("%s does not say %q", line, text)
		}
	}
	if got != code {
		p.Fatalf("%s: exit %d, want %d", line, got, code)
	}
	return said
}

// advice returns the doctor's only finding with a command, if there is one.
func (p *person) advice() (text, next string) {
	said, _ := p.paste("captf doctor prod -o json 2>/dev/null")
	var report struct{ Findings []struct{ Text, Next string } }
	p.check(json.Unmarshal([]byte(said), &report))
	for _, f := range report.Findings {
		if f.Next != "" && next != "" {
			p.Fatalf("the doctor advises both %s and %s", next, f.Next)
		}
		if f.Next != "" {
			text, next = f.Text, f.Next
		}
	}
	return text, next
}

// heldScript runs until it is stopped, but only once. No launch targets the resource "outside".
const heldScript = `
variable "n" { default = 0 }
variable "token" { default = "" }
resource "terraform_data" "server" { count = var.n }
resource "terraform_data" "outside" {}
resource "terraform_data" "script" {
  depends_on = [terraform_data.server]
  provisioner "local-exec" {
    command = "[ -e WORLD/reached ] || { touch WORLD/reached; exec sleep 60; }; echo ${var.n} ${length(var.token)} >WORLD/done"
  }
}`

func TestDoctorsAdviceFinishesTheApply(t *testing.T) {
	for name, tt := range map[string]struct {
		signal      syscall.Signal
		evicted     bool
		meanwhile   string
		waits, says string
		slow        bool
	}{
		"deleted pod": {signal: syscall.SIGTERM, waits: "apply", says: "A provisioner of terraform_data.script"},
		"lost node":   {signal: syscall.SIGKILL, evicted: true, waits: "apply", says: "may have been interrupted"},
		"cancel":      {signal: syscall.SIGTERM, meanwhile: "captf launch cancel prod", waits: "plan", says: "was ended by a cancel"},
		"eviction":    {signal: syscall.SIGTERM, evicted: true, waits: "apply", says: "Launch it again", slow: true},
		"kill":        {signal: syscall.SIGKILL, waits: "apply", says: "Launch it again", slow: true},
		"state push": {signal: syscall.SIGTERM, waits: "plan", says: "Its approval was ended by", slow: true,
			meanwhile: `captf launch attach prod; captf state pull prod | sed 's/"serial": */&9/' | captf state push prod - --force`},
	} {
		if tt.slow && testing.Short() {
			continue
		}
		t.Run(name, func(t *testing.T) {
			eachRuntime(t, "", func(s *site) {
				world := s.newWorld(heldScript)
				p := s.newPerson()
				const flags = " --image stock -f DIR --target terraform_data.script --var n=2 --var token=hidden-1"
				hash := s.launch(0, "plan"+flags)
				s.takeNextPod(tt.signal, exists(world, "reached"))
				s.disrupted = tt.evicted
				s.launch(0, "apply --detach --approve "+hash+flags)
				s.runPods()
				p.wantSaid(tt.meanwhile, 0)
				p.wantSaid("captf status -o json", 0, `"waitsFor": "`+tt.waits+`"`)

				text, next := p.advice()
				p.wantSaid("captf resume prod", 2, next, tt.says, "The apply of "+s.dir)
				if strings.Contains(text+next, hash) != (tt.waits == "apply") || strings.Contains(s.ran[1].String(), "hidden-1") {
					s.Errorf("the advice must have the hash only while it approves, and the Job no value: %s", next)
				}
				if _, code := p.paste(next); code == 0 || len(s.ran) != 2 {
					s.Fatal("the command has run without its variables")
				}
				p.shell = append(p.shell, "TF_VAR_n=2", "TF_VAR_token=hidden-1")
				for followed := map[string]bool{}; next != ""; _, next = p.advice() {
					if followed[next] || len(followed) > 4 {
						s.Fatalf("the advice leads nowhere: %s", next)
					}
					followed[next] = true
					p.paste(strings.NewReplacer("look first: ", "", "; then: ", " && ").Replace(next))
				}
				s.wantResources(2)
				if done, _ := os.ReadFile(filepath.Join(world, "done")); string(done) != "2 8\n" {
					s.Errorf("the script has written %q", done)
				}
			})
		})
	}
}

func TestLaunchsAdviceCanBePasted(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(heldScript)
		p := s.newPerson()
		p.shell = append(p.shell, "TF_VAR_token=hidden-1")
		s.takeNextPod(syscall.SIGTERM, exists(world, "reached"))
		said := p.wantSaid("captf launch apply prod --image stock --note \"ann's fix\" --on-unknown stop --checkpoint=false --guard-deletes "+
			"--target terraform_data.script --var n=2 --auto-approve -f "+s.dir, 3, "--on-unknown stop", "--checkpoint=false")
		_, next, _ := strings.Cut(said, "-> ")
		if strings.Contains(said, "hidden-1") || strings.Contains(next, "n=2") {
			s.Errorf("the advice has a value: %s", next)
		}
		p.shell = append(p.shell[:len(p.shell)-1], "TF_VAR_n=2")
		if _, code := p.paste(next); code == 0 || len(s.ran) != 1 {
			s.Fatal("the command has run without the variable that the launch had taken from its shell")
		}
		p.shell = append(p.shell, "TF_VAR_token=hidden-1")
		p.wantSaid(next, 4, "this plan was not applied") // the guard has come along, and the script's resource is tainted
		p.wantSaid(strings.Replace(next, " --guard-deletes", "", 1), 0)
		s.wantResources(2)
		if done, _ := os.ReadFile(filepath.Join(world, "done")); string(done) != "2 8\n" {
			s.Errorf("the script has written %q", done)
		}
	})
}

func TestDoctorsAdviceFinishesADestroyThatGotAYes(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(`
resource "terraform_data" "outside" {}
resource "terraform_data" "script" {
  provisioner "local-exec" {
    when    = destroy
    command = "[ -e WORLD/reached ] || { touch WORLD/reached; exec sleep 60; }"
  }
}`)
		p := s.newPerson()
		s.launch(0, "apply --image stock -f DIR")
		s.keyboard = strings.NewReader("yes\n")
		s.takeNextPod(syscall.SIGTERM, exists(world, "reached"))
		s.launch(3, "destroy --target terraform_data.script")
		_, next := p.advice()
		if !strings.Contains(next, "--approve p3:") {
			s.Fatalf("%s has no approval", next)
		}
		p.wantSaid(next, 0)
		s.wantResources(1)
	})
}

func TestAdviceFinishesADestroyWhoseRootIsWrong(t *testing.T) {
	const root = `
resource "terraform_data" "script" {
  provisioner "local-exec" {
    when    = destroy
    command = "false"
  }
}`
	t.Parallel()
	for _, name := range []string{"unapproved", "approved"} {
		if name == "approved" && testing.Short() {
			continue
		}
		t.Run(name, func(t *testing.T) {
			eachRuntime(t, root, func(s *site) {
				p := s.newPerson()
				s.launch(0, "apply --image stock -f DIR")
				destroy := "captf launch destroy prod --auto-approve"
				if name == "approved" {
					destroy = "captf launch destroy prod --approve " + s.launch(0, "plan --destroy")
				}
				advised := pick(p.wantSaid(destroy, 1, "-f ROOT"), "corrected")[0]
				p.wantSaid("captf doctor prod", 1, advised)
				s.write("main.tf", strings.Replace(root, "false", "true", 1))
				p.wantSaid(strings.Replace(advised, "ROOT", s.dir, 1), 0)
				screen, _ := p.paste("captf doctor prod")
				for _, command := range pick(screen, "") {
					p.wantSaid(command, 0)
				}
				s.wantResources(0)
			})
		})
	}
}

func TestJobOfTheReadmeWarnsOfNothing(t *testing.T) {
	eachRuntime(t, `resource "terraform_data" "a" {}`, func(s *site) {
		if log := s.plainJob(0, "apply", "--pass-env=TF_VAR_*", "--keep-log", "--on-unknown=stop"); strings.Contains(log, "level=WARN") {
			s.Errorf("a new user is warned:\n%s", log)
		}
	})
}

func TestFirstLaunchWarnsOfNothing(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		p := s.newPerson()
		p.cwd = tools.Root(s)
		said := p.wantSaid("captf launch apply prod --image localhost/captf-opentofu:dev -f examples/tutorial --auto-approve", 0, "1 added")
		if strings.Contains(said, "warning:") || strings.Contains(s.log, "level=WARN") {
			s.Errorf("a new user is warned:\n%s%s", said, s.log)
		}
	})
}
