//go:build e2e

package cluster

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/tools"
)

// pipeline is a checkout in which the shell steps of examples/pipelines run.
type pipeline struct {
	*testing.T
	dir string
	env map[string]string
}

func newPipeline(t *testing.T, file string, into any) *pipeline {
	t.Parallel()
	p := &pipeline{T: t, dir: t.TempDir()}
	text, err := os.ReadFile(filepath.Join(tools.Root(t), "examples", "pipelines", file))
	p.check(err)
	p.check(yaml.Unmarshal(text, into))
	p.env = map[string]string{
		"PATH": p.dir + ":" + os.Getenv("PATH"), "HOME": p.dir, "KUBECONFIG": filepath.Join(p.dir, "kubeconfig"),
		"IMAGE": "localhost/captf-opentofu:dev",
	}
	p.check(os.Symlink(tools.Build(t, "./cmd/captf"), filepath.Join(p.dir, "captf")))
	p.step(0, `cp "$1" "$KUBECONFIG"; "$2" config set-context --current --namespace "$3"; mkdir -p envs/prod`,
		kubeconfig(t), tools.Bin(t, "kubectl"), newSubject(t, "").object.Namespace)
	return p
}

func (p *pipeline) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *pipeline) write(name, text string) {
	p.check(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o700))
}

func (p *pipeline) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(p.dir, name))
	return string(text)
}

// push changes the root, whose output shows what was applied.
func (p *pipeline) push(value string) {
	p.write("envs/prod/main.tf", `resource "terraform_data" "a" { input = "`+value+`" }`+"\n"+`output "a" { value = terraform_data.a.output }`)
}

func (p *pipeline) step(code int, script string, args ...string) string {
	p.Helper()
	if strings.Contains(script, "${{") {
		p.Fatalf("the platform would put a value into the text of this step:\n%s", script)
	}
	ctx, cancel := context.WithTimeout(p.Context(), limit)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", append([]string{"-ec", script, "step"}, args...)...)
	shell.Dir, shell.WaitDelay = p.dir, time.Second
	for name, value := range p.env {
		shell.Env = append(shell.Env, name+"="+value)
	}
	out, err := shell.CombinedOutput()
	if shell.ProcessState.ExitCode() != code {
		p.Fatalf("%s\n%v, want exit %d:\n%s", script, err, code, out)
	}
	return string(out)
}

func (p *pipeline) want(got string, texts ...string) {
	p.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			p.Fatalf("no %q in\n%s", text, got)
		}
	}
}

// pullRequest stands in for GitHub's API of the comments on one pull request.
type pullRequest struct {
	sync.Mutex
	comments []issueComment
}

type issueComment struct {
	ID   int     `json:"id"`
	Body string  `json:"body"`
	User account `json:"user"`
}

type account struct {
	Login string `json:"login"`
}

var workflowUser = account{"github-actions[bot]"}

func (p *pullRequest) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.Lock()
	defer p.Unlock()
	var sent issueComment
	_ = json.NewDecoder(r.Body).Decode(&sent)
	switch r.Header.Get("Authorization") + " " + r.Method + " " + strings.TrimPrefix(r.URL.Path, "/repos/team/infra/issues/") {
	case "Bearer token GET 7/comments":
		_ = json.NewEncoder(w).Encode(p.comments)
	case "Bearer token POST 7/comments":
		p.comments = append(p.comments, issueComment{len(p.comments) + 1, sent.Body, workflowUser})
	case "Bearer token PATCH comments/3":
		p.comments[2].Body = sent.Body
	default:
		http.NotFound(w, r)
	}
}

func TestGitHubWorkflow(t *testing.T) {
	var workflow struct {
		Env  map[string]string
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	p := newPipeline(t, "github.yml", &workflow)
	request := &pullRequest{comments: []issueComment{
		{1, "<!-- captf prod -->\nno changes", account{"colleague"}},
		{2, "<!-- captf stage -->\nno changes", workflowUser},
	}}
	api := httptest.NewServer(request)
	defer api.Close()
	maps.Copy(p.env, map[string]string{
		"STACK": workflow.Env["STACK"], "ROOT": workflow.Env["ROOT"], "PR": "7",
		"RUNNER_TEMP": p.dir, "GITHUB_OUTPUT": "outputs", "GITHUB_STEP_SUMMARY": "summary",
		"GITHUB_API_URL": api.URL, "GITHUB_REPOSITORY": "team/infra", "COMMENT_TOKEN": "token",
	})
	comment := func() string {
		request.Lock()
		defer request.Unlock()
		if len(request.comments) != 3 {
			t.Fatalf("comments = %v, want the colleague's, the other stack's and one more", request.comments)
		}
		return request.comments[2].Body
	}
	plan := func(code int) (hash string) {
		p.write("outputs", "")
		p.step(code, workflow.Jobs["plan"].Steps[1].Run)
		p.step(0, workflow.Jobs["plan"].Steps[2].Run)
		hash, _, _ = strings.Cut(strings.TrimPrefix(p.read("outputs"), "hash="), "\n")
		return hash
	}
	apply := workflow.Jobs["apply"].Steps[1].Run

	p.push(`${var.misspelt}`)
	p.env["HASH"] = plan(1)
	p.want(comment(), "has failed")
	p.push("first")
	p.want(p.step(2, apply), "--approve is empty")

	p.env["HASH"] = plan(0)
	p.want(comment(), "### Plan of ` prod `", "1 to create", `"first"`)
	p.want(p.read("summary")+p.read("outputs"), `"first"`, "changes=true")
	p.step(0, apply)
	p.want(p.step(0, "captf output prod"), "first")

	plan(0)
	p.want(comment()+p.read("outputs"), "no changes", "changes=false")
	p.want(p.step(0, workflow.Jobs["drift"].Steps[0].Run), "no drift")
}

// mergeRequest stands in for GitLab's API of the comments on one merge request. The first is a colleague's,
// and looks like the pipeline's.
type mergeRequest struct {
	sync.Mutex
	notes []note
}

type note struct {
	ID     int    `json:"id"`
	Body   string `json:"body"`
	Author user   `json:"author"`
}

type user struct {
	ID int `json:"id"`
}

var pipelineUser = user{5}

func (m *mergeRequest) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.Lock()
	defer m.Unlock()
	switch r.Header.Get("PRIVATE-TOKEN") + " " + r.Method + " " + strings.TrimPrefix(r.URL.Path, "/projects/3/merge_requests/7/") {
	case "token GET /user":
		_ = json.NewEncoder(w).Encode(pipelineUser)
	case "token GET notes":
		_ = json.NewEncoder(w).Encode(m.notes)
	case "token POST notes":
		m.notes = append(m.notes, note{len(m.notes) + 1, r.FormValue("body"), pipelineUser})
	case "token PUT notes/2":
		m.notes[1].Body = r.FormValue("body")
	default:
		http.NotFound(w, r)
	}
}

func TestGitLabPipeline(t *testing.T) {
	type job struct {
		Script      []string
		AfterScript []string `json:"after_script"`
	}
	var file struct {
		Variables          map[string]string
		Plan, Apply, Drift job
	}
	p := newPipeline(t, "gitlab.yml", &file)
	request := &mergeRequest{notes: []note{{1, "<!-- captf prod -->\nno changes", user{6}}}}
	api := httptest.NewServer(request)
	defer api.Close()
	maps.Copy(p.env, file.Variables)
	maps.Copy(p.env, map[string]string{"CI_API_V4_URL": api.URL, "CI_PROJECT_ID": "3", "CI_MERGE_REQUEST_IID": "7", "COMMENT_TOKEN": "token"})
	run := func(code int, lines []string) string { return p.step(code, strings.Join(lines, "\n")) }
	comment := func() string {
		run(0, file.Plan.AfterScript)
		request.Lock()
		defer request.Unlock()
		if len(request.notes) != 2 {
			t.Fatalf("comments = %v, want the colleague's and one more", request.notes)
		}
		return request.notes[1].Body
	}

	p.push(`${var.misspelt}`)
	run(1, file.Plan.Script)
	p.want(comment(), "has failed")
	p.push("a & b")
	p.want(run(2, file.Apply.Script), "--approve is empty")

	run(0, file.Plan.Script)
	p.want(comment(), "### Plan of ` prod `", `"a & b"`)
	p.env["CI_PIPELINE_URL"] = api.URL + "/pipelines/9"
	run(0, file.Apply.Script)
	p.want(p.step(0, "captf history prod -o json"), "/pipelines/9")
	p.want(p.step(0, "captf output prod"), "a & b")
	p.want(run(0, file.Drift.Script), "no drift")
}
