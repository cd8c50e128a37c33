//go:build integration

package launch

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

const rotated = `
variable "token" {}
variable "size" { default = 0 }
resource "terraform_data" "key" { input = var.token }
resource "terraform_data" "server" { count = var.size }`

// launchIn returns the last launch command that a text has on a line of its own, or "".
func launchIn(said string) (command string) {
	for _, match := range regexp.MustCompile(`(?m)^ +(?:-> )?(captf launch (?:apply|destroy) .*)$`).FindAllStringSubmatch(said, -1) {
		command = match[1]
	}
	return command
}

func TestColleagueFindsTheCommands(t *testing.T) {
	eachRuntime(t, rotated, func(s *site) {
		p := s.newPerson()
		file := filepath.Join(s.TempDir(), "it's $(touch owned).tfvars")
		filetest.Put(s.T, file, "size = 1\nsiez = 2")
		p.shell = append(p.shell, "FILE="+file, "TF_VAR_token=s3cret-value")
		flags := ` prod --image stock -f ` + s.dir + ` --var-file "$FILE" --var token=s3cret-value`
		p.wantSaid("captf launch apply --auto-approve"+flags, 0, "warning: --var-file "+file+" sets siez, which")
		if last := launchIn(p.wantSaid("captf status prod", 0)); last == "" || strings.Contains(last, "approve") {
			s.Errorf("the last apply is offered as %s", last)
		}
		p.wantSaid("captf launch plan --replace terraform_data.key"+flags, 0)
		command := launchIn(p.wantSaid("captf plan show prod", 0))
		_, hash, _ := strings.Cut(command, " --approve ")

		p.wantSaid("captf launch apply --approve "+hash+flags, 4, "had --replace terraform_data.key, give that again")
		said := p.wantSaid("captf status prod", 0, "approval", "last applied")
		if launchIn(said) != command || strings.Contains(said+p.wantSaid("captf history prod -o json", 0), "s3cret") {
			s.Errorf("want %s, and no value", command)
		}
		p.wantSaid(command, 0, "1 added, 0 changed, 1 destroyed")
		if again := launchIn(p.wantSaid("captf plan show prod --hash "+hash, 0)); again != "" || strings.Contains(p.wantSaid("captf status prod", 0), "to approve") {
			s.Errorf("the applied plan is offered again: %s", again)
		}

		manyTargets := strings.Repeat(" --target terraform_data.server", 120)
		p.wantSaid("captf launch plan prod --destroy"+manyTargets, 0)
		p.wantSaid("captf plan show prod", 0, manyTargets)
		p.wantSaid(launchIn(p.wantSaid("captf status prod", 0)), 0, "destroy succeeded")
		s.wantResources(1)
		s.check(s.client.BatchV1().Jobs(s.object.Namespace).DeleteCollection(s.Context(), metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}, metav1.ListOptions{}))
		if last := launchIn(p.wantSaid("captf status prod", 0)); !strings.Contains(last, `s $(touch owned).tfvars'`) || strings.Contains(last, "--replace") || strings.Contains(last, "approve") {
			s.Errorf("without its Job, the last apply is %s", last)
		}
		if row := p.wantSaid("captf status prod --no-headers", 0); strings.Count(row, "\n") != 1 {
			s.Errorf("a script gets %s", row)
		}
	})
}

const drifting = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "token" { default = "default" }
resource "probe_file" "reached" {
  path    = "WORLD/reached"
  content = var.token
}`

func TestRecordedApplyUndoesDrift(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world, p := s.newWorld(drifting), s.newPerson()
		s.launch(2, "apply --recorded --image stock", "is not recorded")
		s.launch(0, "apply --image stock -f DIR --var token=s3cret --policy "+s.program("#!/bin/sh\ncd "+world+"; [ ! -e hold ] || { mv hold held; sleep 5; }; [ ! -e frozen ]"))
		s.launch(2, "apply --recorded -f DIR", "cannot be combined")
		s.launch(2, "apply", "only with --recorded")
		s.check(os.Remove(filepath.Join(s.dir, "main.tf")))
		s.check(os.Remove(filepath.Join(world, "reached")))
		nightly := kubetest.Shared(s).Kubeconfig(s, s.object.Namespace, kubetest.ManifestRules(s, "examples/launch-drift-cronjob.yaml")["captf-drift"])
		p.wantSaid("KUBECONFIG="+nightly+" captf launch drift prod --fail-on-drift", 5)
		undo := launchIn(p.wantSaid("captf doctor prod", 0))
		p.wantSaid(undo, 2, "cannot ask")
		filetest.Put(s.T, world+"/frozen", "")
		p.wantSaid(undo+" --auto-approve", 1, "policy")
		s.check(os.Remove(world + "/frozen"))

		filetest.Put(s.T, world+"/hold", "")
		s.takeNextPod(syscall.SIGKILL, exists(world, "held"))
		s.launch(3, "apply --recorded --retries 0")
		s.launch(0, "plan --recorded", "1 to create")
		p.wantSaid(launchIn(p.wantSaid("captf plan show prod", 0)), 0, "1 added")
		if content, _ := os.ReadFile(world + "/reached"); string(content) != "s3cret" {
			s.Errorf("the file has %q", content)
		}
		if said := p.wantSaid("captf status prod", 0, "with the inputs of the apply", "-f "+s.dir); strings.Contains(said, "--recorded") {
			s.Errorf("want only the command with the folder:\n%s", said)
		}

		// The record still knows its folder, and does not pass for the root of a later apply.
		s.write("main.tf", strings.ReplaceAll(drifting, "WORLD", world))
		other := filetest.Tree(s.T, map[string]string{"main.tf": strings.ReplaceAll(drifting, "WORLD", world) + "\n# a fix"})
		s.launch(2, "apply -f "+other, "had the folder")
		s.keyboard = strings.NewReader("yes\n")
		s.launch(0, "apply --target probe_file.reached -f "+other)
		s.launch(2, "plan --recorded", "is not recorded")
		s.check(os.Remove(filepath.Join(world, "reached")))
		s.launch(0, "drift")
		said := p.wantSaid("captf doctor prod", 0, "which had --target") + p.wantSaid("captf status prod", 0, "-f "+other)
		if strings.Contains(said, "--recorded") || strings.Contains(said, "-f "+s.dir) {
			s.Errorf("the advice would undo the fix:\n%s", said)
		}
	})
}

// The root of the last success would delete what the unfinished apply has created.
func TestRecordedPlanTakesTheUnfinishedApply(t *testing.T) {
	const first = `resource "terraform_data" "a" {}`
	eachRuntime(t, first, func(s *site) {
		s.launch(0, "apply --image stock -f DIR")
		s.write("main.tf", first+`
resource "terraform_data" "b" {
  provisioner "local-exec" { command = "false" }
}`)
		s.launch(1, "apply -f DIR")
		s.launch(0, "plan --recorded", "as in the unfinished apply", "1 to replace")
		s.launch(0, "drift")
		if said := s.newPerson().wantSaid("captf doctor prod", 1, "found drift"); strings.Contains(said, "To undo it") {
			s.Errorf("the doctor advises to repeat the failure:\n%s", said)
		}
	})
}

// The older root would destroy what the later apply has created.
func TestRecordedApplyIsRefusedAfterAnApplyWhoseJobIsGone(t *testing.T) {
	const first = `resource "terraform_data" "a" {}`
	s := newSite(t, tools.EitherRuntime(t)[0], first)
	s.launch(0, "apply --image stock -f DIR")
	s.write("db.tf", `resource "terraform_data" "db" {}`)
	kubelet := s.kubelet
	s.kubelet = func() {}
	s.launch(0, "apply -f DIR --detach")
	s.kubelet = kubelet
	s.runPods()
	background := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	s.check(s.client.BatchV1().Jobs(s.object.Namespace).DeleteCollection(s.Context(), background, metav1.ListOptions{}))
	s.launch(2, "apply --recorded", "is not recorded")
	s.wantResources(2)
}

func TestRecordedApplyKeepsTheVariablesOfATargetedOne(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], `
variable "size" {}
resource "terraform_data" "db" { count = var.size }`)
	s.launch(0, "apply --image stock -f DIR --var size=1")
	s.launch(0, "apply -f DIR --var size=1 --target terraform_data.db")
	s.launch(0, "apply --recorded --dry-run")
	s.launch(0, "apply -f DIR --var size=3 --target terraform_data.db")
	s.launch(2, "apply --recorded", "is not recorded")
	s.launch(0, "destroy", "3 destroyed")
}

func TestRecordedApplyNeedsItsEphemeralValues(t *testing.T) {
	s := newSite(t, tools.Default(t, "terraform").Runtime, `
variable "password" {
  ephemeral = true
  default   = ""
}`)
	s.launch(0, "apply --image stock -f DIR --var password=x")
	s.launch(2, "apply --recorded", "password, which is ephemeral")
	s.launch(0, "apply --recorded --var password=x --dry-run")
}

func TestHistoryCountsImportsAndMoves(t *testing.T) {
	eachRuntime(t, `resource "terraform_data" "old" {}`, func(s *site) {
		s.launch(0, "apply --image stock -f DIR --target terraform_data.old") // this makes the inputs hash partial
		s.write("main.tf", `
resource "terraform_data" "new" {}
resource "terraform_data" "found" {}
moved {
  from = terraform_data.old
  to   = terraform_data.new
}
import {
  to = terraform_data.found
  id = "id"
}`)
		s.launch(0, "apply --image stock -f DIR")
		p := s.newPerson()
		p.wantSaid("captf history prod", 0, "+0 ~0 -0, 1 imported, 1 moved", "+1 ~0 -0  ")
		p.wantSaid("captf state show prod", 0, "none: only a controller")
	})
}

// A controller's destroy leaves the requirement of a stack that it has taken over, but no state and no launched Job.
func TestDestroyWithoutAStateAdvisesNoPlan(t *testing.T) {
	eachRuntime(t, `resource "terraform_data" "a" {}`, func(s *site) {
		s.check(requirement.Store{Secrets: s.client.CoreV1().Secrets(s.object.Namespace), Suffix: naming.Suffix(s.object)}.Set(s.Context()))
		s.launch(0, "destroy", "nothing")
		s.keyboard = strings.NewReader("yes\n")
		s.launch(0, "apply --image stock -f DIR")
		s.keyboard = nil
		s.launch(4, "destroy", "requires an approval")
	})
}
