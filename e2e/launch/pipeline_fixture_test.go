//go:build integration && e2e

// The pipelines need jq, curl and git-lfs, which only make e2e installs. So that target runs their tests.

package launch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/test/transcript"
)

// The events that start a pipeline, as GitHub names them.
const (
	pullRequest = "pull_request"
	push        = "push"
	schedule    = "schedule"
	dispatch    = "workflow_dispatch" // by hand
	// restart is the event with which an apply starts the pipeline again. The service that gets the request names it.
	restart = "restart"
)

const (
	pullRequestBranch = "change"
	exampleSecret     = "hunter2-hunter2"
	// cancelled is the exit code of a script that a cancel has killed.
	cancelled = -1
	// jobStarted is what captf prints once its Job exists.
	jobStarted = "is created"
)

// service stands in for GitHub or GitLab, and runs the scripts of its file in examples/pipelines.
type service interface {
	// start runs the job plan, which must exit with code. It returns the jobs that wait for a reviewer, by stack.
	start(event string, code int) map[string]applyJob
}

// applyJob runs a job that has waited for its reviewer, and must exit with code. A second call is a retry.
type applyJob func(code int)

// pipeline is a repository, and a CI runner with the roles of a launcher.
type pipeline struct {
	*site
	repos  gittest.Repos
	origin string // the directory of the repository
	files  string // the objects of the provider probe
	secret string // what the CI service gives for EXAMPLE_SECRET
	// cancelAt, if set, makes a script die once it has printed this text. No pod runs meanwhile.
	cancelAt string

	// release, if set, is the commit whose examples run in place of today's.
	release string

	environ  []string
	checkout string
	output   string // of the scripts since the last checkout

	mu       sync.Mutex
	comments []string // on the pull request; the first is a colleague's, and looks like the pipeline's; a deleted one is empty
	restarts int      // that the service was asked for, and that have not run yet
}

func eachService(t *testing.T, test func(*pipeline, service)) { eachServiceOf(t, "", test) }

func eachServiceOf(t *testing.T, release string, test func(*pipeline, service)) {
	t.Parallel()
	services := map[string]func(*pipeline) service{
		"github": func(p *pipeline) service { return newGitHub(p) },
		"gitlab": func(p *pipeline) service { return newGitLab(p) },
	}
	for _, name := range tools.Sample(t, []string{"github", "gitlab"}) {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t)
			p.release = release
			test(p, services[name](p))
		})
	}
}

func newPipeline(t *testing.T) *pipeline {
	p := &pipeline{site: newSite(t, tools.Runtimes(t)[0], ""), repos: gittest.New(t), comments: []string{"<!-- captf plan -->"}}
	p.files = p.withFiles()
	p.secret = exampleSecret
	p.listStacks("", "prod")
	p.origin = p.repos.Git("infra", "rev-parse", "--show-toplevel")
	home := t.TempDir()
	p.check(os.Symlink(tools.Build(t, "./cmd/captf"), filepath.Join(home, "captf")))
	roles := kubetest.ManifestRules(t, "launch.yaml")
	p.environ = []string{
		"PATH=" + home + ":" + os.Getenv("PATH"), "HOME=" + home, "GIT_CONFIG_NOSYSTEM=1", "GIT_ALLOW_PROTOCOL=file",
		"KUBECONFIG=" + kubetest.Shared(t).Kubeconfig(t, p.object.Namespace, slices.Concat(roles["captf-launch"], roles["captf-launch-follow"])),
	}
	return p
}

// nameNamespace gives the context a namespace without any right, and lets prod name its own.
func (p *pipeline) nameNamespace() {
	p.wantCode(p.shell(tools.Bin(p, "kubectl")+" config set-context --current --namespace elsewhere"), 0)
	p.listStacks(p.object.Namespace, "prod")
}

// listStacks commits a stack file. The root of each stack is in envs/STACK. Without a namespace they use the context's.
func (p *pipeline) listStacks(namespace string, names ...string) {
	text := "defaults:\n  image: stock\n"
	if namespace != "" {
		text += "  namespace: " + namespace + "\n"
	}
	text += "stacks:\n"
	for _, name := range names {
		text += fmt.Sprintf("  %s:\n    file: envs/%[1]s\n", name)
	}
	p.commit("main", map[string]string{"captf.yaml": text})
}

// readExample reads a file of examples/pipelines.
func (p *pipeline) readExample(name string, into any) {
	if p.release == "" {
		p.readYAML(filepath.Join(tools.Root(p), "examples/pipelines", name), into)
		return
	}
	text, err := exec.Command("git", "show", p.release+":examples/pipelines/"+name).Output()
	if err != nil {
		p.Fatalf("read the examples of %s: %v; in a shallow clone, run: git fetch --unshallow", p.release, err)
	}
	p.check(yaml.Unmarshal(text, into))
}

func (p *pipeline) readYAML(path string, into any) {
	text, err := os.ReadFile(path)
	p.check(err)
	p.check(yaml.Unmarshal(text, into))
}

// commit makes a branch point at a new commit on top of main.
func (p *pipeline) commit(branch string, files map[string]string) {
	commit := p.repos.Commit("infra", files)
	if branch != "main" {
		p.repos.Git("infra", "branch", "--force", branch, commit)
		p.repos.Git("infra", "reset", "HEAD^")
	}
}

func (p *pipeline) commitToLFS(name, content string) {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	filetest.Put(p.T, filepath.Join(p.origin, ".git/lfs/objects", id[:2], id[2:4], id), content)
	p.commit("main", map[string]string{
		".gitattributes": name + " filter=lfs -text\n",
		name:             fmt.Sprintf("version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize %d\n", id, len(content)),
	})
}

// trigger returns the branch that an event is about, and its present commit.
func (p *pipeline) trigger(event string) (branch, commit string) {
	branch = "main"
	switch event {
	case pullRequest:
		branch = pullRequestBranch
	case restart:
		p.wantRestarts(1)
		p.restarts = 0
	}
	return branch, p.repos.Git("infra", "rev-parse", branch)
}

// clone gives the next scripts a new, shallow checkout.
func (p *pipeline) clone(ref string, submodules, lfs bool) {
	p.checkout = p.TempDir()
	script := `git init; git remote add origin "$ORIGIN"; git fetch --depth 1 origin "$REF"; git checkout FETCH_HEAD`
	if submodules {
		script += "; git submodule update --init --recursive"
	}
	if lfs {
		script += "; git lfs install --local; git lfs pull"
	}
	p.wantCode(p.shell(script, map[string]string{"ORIGIN": "file://" + p.origin, "REF": ref}), 0)
	p.output = ""
}

// shell runs a script in the checkout, with the pods of its Jobs, and returns its exit code.
func (p *pipeline) shell(script string, variables ...map[string]string) int {
	ctx, kill := context.WithTimeout(p.Context(), 5*time.Minute)
	defer kill()
	var out transcript.Transcript
	cmd := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c", script)
	cmd.Dir = p.checkout
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Env = slices.Clone(p.environ)
	for _, set := range variables {
		for name, value := range set {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	p.check(cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case <-ended:
			p.output += out.String()
			return cmd.ProcessState.ExitCode()
		case <-time.After(100 * time.Millisecond):
		}
		if p.cancelAt == "" {
			p.runPods()
		} else if strings.Contains(out.String(), p.cancelAt) {
			kill()
		}
	}
}

// endByDeadline does what the Job controller does with a Job whose time is up before it has a pod.
func (p *pipeline) endByDeadline(job batchv1.Job) {
	if job.Status.Failed > 0 {
		return
	}
	p.ran = append(p.ran, job)
	end := jobtest.End{NoPod: true, Condition: batchv1.JobReasonDeadlineExceeded}
	p.check(jobtest.Kubelet{Client: p.client, Object: p.object}.Run(p.Context(), job.Name, end))
}

// waits returns the job of a stack, which must be the only one that waits for a reviewer.
func (p *pipeline) waits(jobs map[string]applyJob, stack string) applyJob {
	p.Helper()
	if len(jobs) != 1 || jobs[stack] == nil {
		p.Fatalf("%v wait for a reviewer, want only %s\n%s", jobs, stack, p.output)
	}
	return jobs[stack]
}

func (p *pipeline) wantCode(got, want int) {
	p.Helper()
	if got != want || strings.Contains(p.output, exampleSecret) {
		p.Fatalf("exit %d, want %d and no secret in the log:\n%s", got, want, p.output)
	}
}

func (p *pipeline) wantOutput(texts ...string) {
	p.Helper()
	for _, text := range texts {
		if !strings.Contains(p.output, text) {
			p.Errorf("no %q in\n%s", text, p.output)
		}
	}
}

// wantRestarts judges how often the pipeline has asked to be started again since it last was.
func (p *pipeline) wantRestarts(want int) {
	p.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.restarts != want {
		p.Fatalf("the pipeline has asked for %d restarts, want %d\n%s", p.restarts, want, p.output)
	}
}

// wantComments wants one comment of the pipeline for each text, in this order.
func (p *pipeline) wantComments(texts ...string) {
	p.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	has := func(comment, text string) bool {
		return strings.Contains(comment, text) && !strings.Contains(comment, exampleSecret)
	}
	left := slices.DeleteFunc(slices.Clone(p.comments[1:]), func(comment string) bool { return comment == "" })
	if !slices.EqualFunc(left, texts, has) {
		p.Errorf("the comments are %q, want a colleague's and %q\n%s", p.comments, texts, p.output)
	}
}
