//go:build integration

package launch

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// twoFiles takes a while after it has made the file "reached".
const twoFiles = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "terraform_data" "first" {
  # MORE
}
resource "probe_file" "reached" {
  path    = "WORLD/reached"
  content = terraform_data.first.id
}
resource "probe_file" "slow" {
  path       = "WORLD/slow"
  delay      = "8s"
  depends_on = [probe_file.reached]
}`

// newWorld writes the root, in which WORLD stands for the folder that it returns.
func (s *site) newWorld(root string) string {
	world := s.TempDir()
	s.write("main.tf", strings.ReplaceAll(root, "WORLD", world))
	s.env = []string{"CAPTF_PROVIDERS=" + tools.Mirror(s), "PROBE_GATES=" + world}
	return world
}

func exists(dir, name string) func() bool {
	return func() bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
}

func TestYesCoversTheSuccessor(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(strings.Replace(twoFiles, "# MORE", `provisioner "local-exec" { command = "echo ran >>WORLD/log" }`, 1))
		// The gate holds this create until the stop. If the next one were cut off, a person would have to look for its file.
		s.check(os.WriteFile(filepath.Join(world, "after-create-reached"), nil, 0o600))
		s.keyboard = strings.NewReader("yes\n")
		s.takeNextPod(syscall.SIGTERM, exists(world, "reached"))
		s.launch(0, "apply --image stock -f DIR", "was evicted", "retry 1 of 3", "has left of the approved plan", "finished the approved plan: 3 to create")
		s.wantResources(3)
		wantFolded(s.T, s.logs[0])
		log, _ := os.ReadFile(filepath.Join(world, "log"))
		successor := s.ran[1].Spec.Template.Spec.Containers[0].String()
		if string(log) != "ran\n" || !strings.Contains(successor, "--expect-plan=p3:") {
			s.Errorf("the provisioner has written %q, and the successor runs %s", log, successor)
		}

		s.keyboard = strings.NewReader("yes\n")
		s.takeNextPod(syscall.SIGTERM, func() bool { return strings.Contains(s.screen.String(), "Only yes") })
		s.launch(0, "destroy", "was evicted")
		if s.state() != nil || exists(world, "reached")() {
			s.Error("the destroy has left something")
		}
	})
}

func TestSuccessorAsksAnUnansweredQuestionAgain(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(twoFiles)
		silent, _ := io.Pipe()
		defer silent.Close()
		s.keyboard = silent
		s.loseNextPodAt(filepath.Join(world, "plan-slow"), exists(world, "plan-slow.reached"))
		s.launch(4, "apply --image stock -f DIR --answer-timeout 1s", "retry 1 of 3", "nothing was changed")
		s.wantResources(0)
	})
}

func TestSuccessorOfALostPodKeepsItsCommit(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld("")
		repos := gittest.New(s.T)
		url, trust := gittest.HTTPS(s.T, repos.Handler())
		s.env = append(s.env, trust, gitsource.EnvToken+"="+gittest.Token)
		commit := repos.Commit("infra", map[string]string{"main.tf": strings.ReplaceAll(twoFiles, "WORLD", world)})
		s.loseNextPodAt(filepath.Join(world, "before-create-slow"), func() bool {
			j, err := s.journal(naming.Suffix(s.object)).Read(s.Context())
			if err != nil || !harness.RestsAt(j, "probe_file.slow") {
				return false
			}
			repos.Commit("infra", map[string]string{"main.tf": ""})
			return true
		})
		// The new commit declares nothing, so only a Job at the old one can offer an import.
		s.launch(4, "apply --image stock --root git::"+url+"/infra?ref=main", "retry 1 of 3", commit, "--import probe_file.slow")
		s.wantResources(2)
		if !strings.Contains(s.ran[1].Spec.Template.Spec.Containers[0].String(), "probe=0.1.0") {
			s.Error("the successor may take another provider")
		}
	})
}

func TestCutOffProvisionerIsNotRunAgain(t *testing.T) {
	for name, tt := range map[string]struct {
		setting, command string
		signal           syscall.Signal
	}{
		"stopped create":         {"on_failure = continue", "apply", syscall.SIGTERM},
		"killed create":          {"", "apply", syscall.SIGKILL},
		"killed without a plan":  {"", "apply --diff=false", syscall.SIGKILL},
		"stopped destroy":        {"when = destroy", "destroy", syscall.SIGTERM},
		"killed planned destroy": {"when = destroy", "destroy --approve", syscall.SIGKILL},
	} {
		t.Run(name, func(t *testing.T) {
			eachRuntime(t, "", func(s *site) {
				world := s.newWorld(`
resource "terraform_data" "script" {
  provisioner "local-exec" {
    command = "[ -e WORLD/reached ] || { touch WORLD/reached; exec sleep 60; }"
    ` + tt.setting + `
  }
}`)
				command := tt.command
				if strings.HasPrefix(command, "destroy") {
					s.launch(0, "apply --image stock -f DIR")
				}
				if strings.HasSuffix(command, "--approve") {
					command += " " + s.launch(0, "plan --destroy")
				}
				s.takeNextPod(tt.signal, exists(world, "reached"))
				s.launch(3, command+" --image stock -f DIR", "evicted", "a provisioner of")
			})
		})
	}
}

func TestCancelEndsTheApprovalOfAnInterruptedApply(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(twoFiles)
		apply := "apply --image stock -f DIR --retries 0 --approve " + s.launch(0, "plan --image stock -f DIR")
		s.takeNextPod(syscall.SIGTERM, exists(world, "reached"))
		s.launch(3, apply, "evicted")
		s.check(s.client.BatchV1().Jobs(s.object.Namespace).Delete(s.Context(), s.ran[1].Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}))
		s.launch(0, "cancel")
		s.launch(4, apply, "a cancel")
		if exists(world, "slow")() {
			s.Error("the rest was applied")
		}
	})
}
