//go:build integration && e2e

package launch

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// fileRoot returns a root with one file, whose content is this expression.
func (p *pipeline) fileRoot(stack, content string) string {
	return `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "example_secret" { sensitive = true }
resource "probe_file" "a" {
  path    = "` + filepath.Join(p.files, stack) + `"
  content = ` + content + `
}
`
}

// merge puts a root for prod on main, whose file has this content.
func (p *pipeline) merge(content string) {
	p.commit("main", map[string]string{"envs/prod/main.tf": p.fileRoot("prod", strconv.Quote(content))})
}

// wantFile judges by the object that exists. An empty content stands for no file.
func (p *pipeline) wantFile(name, content string) {
	p.Helper()
	got, _ := os.ReadFile(filepath.Join(p.files, name))
	if string(got) != content {
		p.Fatalf("the file %s has %q, want %q\n%s", name, got, content, p.output)
	}
}

func TestPipelineKeepsProductionEqualToMain(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.merge("first")
		approveFirst := p.waits(ci.start(push, 0), "prod")
		p.wantFile("prod", "")
		approveFirst(0)
		p.launch(4, "destroy", "requires an approval")
		p.wantFile("prod", "first")

		p.Log("a merge is reverted while it waits for its reviewer")
		p.merge("mistake")
		approveMistake := p.waits(ci.start(push, 0), "prod")
		ci.start(schedule, 1)
		p.wantOutput("no drift", "prod differs from main: 1 to update")
		p.merge("first")
		approveMistake(4)
		p.wantFile("prod", "first")

		p.Log("a hotfix is made by hand, and then committed")
		filetest.Put(p.T, filepath.Join(p.files, "prod"), "hotfix")
		p.merge("hotfix")
		ci.start(schedule, 1)
		p.wantOutput("drift succeeded, and found differences: 1 to update")
		if len(ci.start(push, 0)) > 0 {
			p.Fatal("a plan without changes waits for a reviewer")
		}
		ci.start(schedule, 0)
		p.wantFile("prod", "hotfix")

		p.Log("a new output is a change too")
		p.commit("main", map[string]string{"envs/prod/outputs.tf": `output "new" { value = 1 }`})
		p.waits(ci.start(push, 0), "prod")
	})
}

func TestPipelineServesEachStack(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.listStacks("", "stage", "prod")
		roots := map[string]string{
			"envs/stage/main.tf": p.fileRoot("stage", "var.misspelt"),
			"envs/prod/main.tf":  p.fileRoot("prod", `"${file("../../sub/text")} ${file("large.bin")} ${var.example_secret}"`),
		}
		p.commit("main", roots)
		p.repos.Submodule("infra", "../module", p.repos.Commit("module", map[string]string{"text": "submodule"}))
		p.commitToLFS("envs/prod/large.bin", "large")
		p.commit(pullRequestBranch, nil)
		ci.start(pullRequest, 1)
		p.wantComments("The plan of stage has failed", "### Plan of ` prod `")
		p.commit(pullRequestBranch, map[string]string{"envs/stage/main.tf": p.fileRoot("stage", `"a & b"`)})
		if len(ci.start(pullRequest, 0)) > 0 {
			p.Fatal("a pull request can be applied")
		}
		p.wantComments(`"a & b"`, "1 to create")

		p.Log("a broken stack holds up no other, and a later commit that changes no root keeps the approval")
		approve := p.waits(ci.start(push, 1), "prod")
		p.commit("main", map[string]string{"README.md": "later"})
		approve(0)
		p.wantFile("prod", "submodule large "+exampleSecret)
	})
}

func TestPipelineFailsWithoutItsSecret(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.secret = ""
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", "var.example_secret")})
		ci.start(pullRequest, 1)
		p.wantOutput("TF_VAR_example_secret is empty")
		p.wantComments("The plan of prod has failed")
	})
}

func TestPipelinePostsARefusedPlan(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.env = append(p.env, "CAPTF_POLICY="+p.program("#!/bin/sh\necho not today; exit 1"))
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", `"a"`)})
		ci.start(pullRequest, 1)
		p.wantComments("**The policy has refused the plan of prod.**\n\n### Plan of")
		p.wantComments("| not today")

		p.Log("a run that fails in another way does not post the refusal of an earlier run")
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", "var.misspelt")})
		ci.start(pullRequest, 1)
		p.wantComments("The plan of prod has failed")
	})
}

func TestPipelineRecoversWithoutThePullRequestsRoot(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.write("main.tf", firstFile+`resource "probe_file" "second" { path = "${probe_file.first.id}-second" }`)
		p.loseApply(p.files, "--image stock -f DIR --var files="+p.files)
		p.wantResources(0)
		// This root does not declare the lost file, so no recovery could import the file with it.
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", `"unreviewed"`)})
		ci.start(pullRequest, 1)
		p.wantResources(1)
		p.shell("captf state recover prod --dismiss probe_file.second -n "+p.object.Namespace, nil) // it was in flight
		ci.start(pullRequest, 0)
		p.wantComments("1 to create, 1 to delete")
	})
}

func TestPipelineCancelsOnlyItsOwnJob(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		// No pod runs while a cancel is due, and a Job without a pod is stopped by its deadline.
		wantStopped := func(want int) {
			p.Helper()
			jobs, err := p.client.BatchV1().Jobs(p.object.Namespace).List(p.Context(), metav1.ListOptions{})
			p.check(err)
			stopped := 0
			for _, job := range jobs.Items {
				if *job.Spec.ActiveDeadlineSeconds == 0 {
					stopped++
					p.endByDeadline(job)
				}
			}
			if stopped != want {
				p.Fatalf("%d Jobs were stopped, want %d\n%s", stopped, want, p.output)
			}
		}
		p.nameNamespace()
		p.merge("first")
		approve := p.waits(ci.start(push, 0), "prod")

		p.Log("the pipeline waits for the Job of a colleague")
		p.cancelAt = "no pod may run"
		p.shell(`captf launch plan prod --detach`, map[string]string{"TF_VAR_example_secret": "other"})
		words := strings.Fields(p.output)
		p.cancelAt = words[len(words)-1] // the Job's name
		approve(cancelled)
		ci.start(push, cancelled)
		wantStopped(0)
		p.runPods()

		p.cancelAt = jobStarted
		approve(cancelled)
		wantStopped(1)
		p.listStacks(p.object.Namespace, "prod", "never-planned")
		ci.start(push, cancelled)
		wantStopped(2)

		p.cancelAt = ""
		approve(4)
		p.wantFile("prod", "")
	})
}

func TestPipelineWithoutReviewersTakesTheHashByHand(t *testing.T) {
	p := newPipeline(t)
	p.nameNamespace()
	ci := newGitHub(p)
	ci.values["vars.CAPTF_HAS_REVIEWERS"] = ""
	p.merge("first")
	if len(ci.start(push, 0)) > 0 {
		t.Fatal("without reviewers, a merge would be applied at once")
	}
	_, hash, _ := strings.Cut(p.output, "gh workflow run 'infrastructure' -f stack=prod -f hash=")

	ci.values["inputs.stack"] = "unlisted"
	ci.start(dispatch, 1)
	ci.values["inputs.stack"] = "prod"
	p.waits(ci.start(dispatch, 0), "prod")(2)
	p.wantOutput("--approve is empty")
	ci.values["inputs.hash"] = strings.TrimSpace(hash)
	p.waits(ci.start(dispatch, 0), "prod")(0)
	p.wantFile("prod", "first")
}
