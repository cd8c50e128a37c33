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
	"github.com/captf/captf-runner/internal/test/tools"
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
		p.wantRestarts(0)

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
		p.comments = append(p.comments, "<!-- captf stage -->\noutdated", "<!-- captf removed -->\noutdated")
		ci.start(pullRequest, 1)
		p.wantComments("stage  failed")
		p.wantComments("### Plan of ` prod `")
		p.commit(pullRequestBranch, map[string]string{"envs/stage/main.tf": p.fileRoot("stage", `"a & b"`)})
		if len(ci.start(pullRequest, 0)) > 0 {
			p.Fatal("a pull request can be applied")
		}
		p.wantComments(`"a & b"`)
		p.wantComments("prod   planned  1 to create")

		p.Log("a broken stack holds up no other, and a later commit that changes no root keeps the approval")
		approve := p.waits(ci.start(push, 1), "prod")
		p.commit("main", map[string]string{"README.md": "later"})
		approve(0)
		p.wantFile("prod", "submodule large "+exampleSecret)
	})
}

// mergeNetwork puts a stack on main that has this output, and another that reads it.
func (p *pipeline) mergeNetwork(id string) {
	p.commit("main", map[string]string{
		"captf.yaml": `
defaults: {image: stock}
stacks:
  network: {file: envs/network}
  app: {file: envs/app, var-from: [id=network.id]}
`,
		"envs/network/main.tf": `output "id" { value = "` + id + `" }`,
		"envs/app/main.tf":     p.fileRoot("app", "var.id") + `variable "id" {}` + "\n" + `output "unread" { value = var.id }`,
	})
}

func TestPipelineStartsAgainForAReader(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.mergeNetwork("first")
		p.waits(ci.start(push, 0), "network")(0)
		p.waits(ci.start(restart, 0), "app")
		p.wantFile("app", "")
	})
}

func TestPipelinePassesAnOutputOn(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		inUse := ""
		for _, id := range []string{"first", "second"} {
			p.mergeNetwork(id)
			p.waits(ci.start(push, 0), "network")(0)
			approveApp := p.waits(ci.start(restart, 0), "app")
			p.wantFile("app", inUse)
			approveApp(0)
			p.wantFile("app", id)
			p.wantRestarts(0) // no stack reads the app's output
			inUse = id
		}

		p.Log("the nightly run also plans a stack that has not changed")
		filetest.Put(p.T, filepath.Join(p.files, "app"), "drifted")
		ci.start(schedule, 1)
		p.wantOutput("app differs from main: 1 to update")

		p.Log("a run that is started by hand offers what the nightly run has found")
		p.waits(ci.start(dispatch, 0), "app")(0)
		p.wantFile("app", "second")
	})
}

// A plan has no hash if an apply is killed between the pipeline's recovery and its plan. No test can aim at that moment.
func TestPipelineFailsOnAPlanWithoutAHash(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		bin := p.TempDir()
		p.check(os.Symlink(p.program(`#!/bin/sh
case "$1 $2" in
"launch plan") echo '{"stacks": [{"name": "prod", "outcome": "planned", "hasChanges": true}]}' ;;
*) exec `+tools.Build(p, "./cmd/captf")+` "$@" ;;
esac`), filepath.Join(bin, "captf")))
		p.environ = append(p.environ, "PATH="+bin+":"+os.Getenv("PATH"))
		if len(ci.start(push, 1)) > 0 {
			p.Fatal("a plan without a hash waits for a reviewer")
		}
		p.wantOutput("The plan of prod has no hash")
	})
}

func TestPipelineRestartsOnARetry(t *testing.T) {
	p := newPipeline(t)
	ci := newGitLab(p)
	ci.triggerToken = ""
	p.mergeNetwork("first")
	approve := p.waits(ci.start(push, 0), "network")
	approve(1)
	p.wantOutput("TRIGGER_TOKEN: is not set")
	ci.triggerToken = "trigger-token"
	approve(0)
	p.wantOutput("already-applied")
	p.wantRestarts(1)
}

func TestPipelineGuardsAStackThatWasAppliedByHand(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.merge("first")
		p.clone("main", false, false)
		p.wantCode(p.shell("captf launch apply prod --auto-approve", map[string]string{"TF_VAR_example_secret": p.secret}), 0)
		if len(ci.start(push, 0)) > 0 {
			p.Fatal("a plan without changes waits for a reviewer")
		}
		p.launch(4, "destroy", "requires an approval")

		p.Log("from now on it is unchanged, and gets no Job")
		jobs := len(p.ran)
		p.commit(pullRequestBranch, map[string]string{"README.md": "new"})
		ci.start(pullRequest, 0)
		p.wantComments("0 stacks, and 1 unchanged")
		if len(ci.start(push, 0)) > 0 || len(p.ran) > jobs {
			p.Fatalf("an unchanged stack has got a Job\n%s", p.output)
		}
	})
}

func TestPipelineOfTheLastReleaseStillWorks(t *testing.T) {
	eachServiceOf(t, "22a30674", func(p *pipeline, ci service) {
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", `"first"`)})
		ci.start(pullRequest, 0)
		p.wantComments("1 to create")
		p.merge("first")
		p.waits(ci.start(push, 0), "prod")(0)
		p.wantFile("prod", "first")
		if len(ci.start(push, 0)) > 0 {
			p.Fatal("a plan without changes waits for a reviewer")
		}
		ci.start(schedule, 0)
	})
}

func TestPipelineFailsWithoutItsSecret(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.secret = ""
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", "var.example_secret")})
		ci.start(pullRequest, 1)
		p.wantOutput("TF_VAR_example_secret is empty")
		p.wantComments("The plan has failed")
		p.merge("first")
		if len(ci.start(push, 1)) > 0 || len(p.ran) > 0 {
			p.Fatal("a plan was made without the secret")
		}
	})
}

func TestPipelinePostsARefusedPlan(t *testing.T) {
	eachService(t, func(p *pipeline, ci service) {
		p.env = append(p.env, "CAPTF_POLICY="+p.program("#!/bin/sh\necho not today; exit 1"))
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", `"a"`)})
		ci.start(pullRequest, 1)
		p.wantComments("prod   failed   policy")
		p.wantComments("| not today")
		if github, hasSummary := ci.(*gitHub); hasSummary {
			p.merge("refused")
			if len(ci.start(push, 1)) > 0 || !strings.Contains(github.summary, "| not today") {
				p.Errorf("want no approval, and the refusal in the summary:\n%s", github.summary)
			}
		}

		p.Log("a run that fails in another way does not post the refusal of an earlier run")
		p.commit(pullRequestBranch, map[string]string{"envs/prod/main.tf": p.fileRoot("prod", "var.misspelt")})
		ci.start(pullRequest, 1)
		p.wantComments("prod   failed")
		if strings.Contains(p.comments[1], "not today") {
			p.Errorf("the comment still has the refusal:\n%s", p.comments[1])
		}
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
		p.wantComments("A recovery has failed")
		p.merge("unrecovered")
		if len(ci.start(push, 1)) > 0 {
			p.Fatal("a plan waits for a reviewer, although a create is in doubt")
		}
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
		p.listStacks(p.object.Namespace, "never-planned", "prod") // the first has no folder, and so gets no Job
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
	_, rest, _ := strings.Cut(ci.summary, "gh workflow run 'infrastructure' -f stack=prod -f hash=")
	hash, plan, _ := strings.Cut(rest, "\n")
	if !strings.Contains(plan, `"first"`) {
		t.Fatalf("the summary lacks the command or the plan:\n%s", ci.summary)
	}

	ci.values["inputs.hash"] = hash
	for _, stack := range []string{"", "unlisted", "$(echo prod)"} {
		ci.values["inputs.stack"] = stack
		ci.start(dispatch, 1)
	}
	ci.values["inputs.stack"], ci.values["inputs.hash"] = "prod", ""
	p.waits(ci.start(dispatch, 0), "prod")(2)
	p.wantOutput("want STACK=HASH")
	ci.values["inputs.hash"] = hash
	p.waits(ci.start(dispatch, 0), "prod")(0)
	p.wantFile("prod", "first")
}
