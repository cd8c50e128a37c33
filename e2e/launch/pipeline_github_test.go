//go:build integration && e2e

package launch

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// gitHub runs the steps of github.yml. It knows only the expressions that the steps have.
type gitHub struct {
	*pipeline
	workflow struct {
		Name string
		Env  map[string]string
		Jobs map[string]struct {
			Env, Permissions map[string]string
			Steps            []gitHubStep
		}
	}
	values  map[string]string // of the expressions
	api     string
	runs    int
	summary string // of the last job
}

type gitHubStep struct {
	Uses, If, Run string
	Env           map[string]string
	With          struct {
		Ref, Submodules string
		LFS             bool
	}
}

func newGitHub(p *pipeline) *gitHub {
	g := &gitHub{pipeline: p, values: map[string]string{
		"vars.CAPTF_HAS_REVIEWERS": "true", "inputs.stack": "", "inputs.hash": "",
		"github.server_url": "https://github.example", "github.repository": "team/infra", "github.token": "token",
		"github.event.number": "7", "github.run_attempt": "1",
	}}
	p.readExample("github.yml", &g.workflow)
	api := httptest.NewServer(g)
	p.Cleanup(api.Close)
	g.api = api.URL
	return g
}

func (g *gitHub) start(event string, code int) map[string]applyJob {
	g.Helper()
	branch, commit := g.trigger(event)
	if event == restart {
		event = dispatch
	}
	g.values["github.ref"] = branch
	if event == dispatch { // a person may choose any branch
		g.values["github.ref"] = pullRequestBranch
	}
	g.values["github.event_name == 'pull_request' && github.ref || 'main'"] = branch
	outputs := g.runJob("plan", event, commit, code)
	var matrix []struct{ Stack, Hash string }
	g.check(json.Unmarshal([]byte(cmp.Or(strings.TrimPrefix(outputs, "waiting="), "[]")), &matrix))
	jobs := map[string]applyJob{}
	for _, row := range matrix {
		jobs[row.Stack] = func(code int) {
			g.Helper()
			g.values["matrix.stack"] = row.Stack
			g.values["matrix.hash"] = row.Hash
			g.runJob("apply", event, commit, code)
		}
	}
	return jobs
}

// runJob returns what the steps have written to GITHUB_OUTPUT.
func (g *gitHub) runJob(name, event, commit string, want int) string {
	g.Helper()
	g.runs++
	g.values["secrets.EXAMPLE_SECRET"] = g.secret
	g.values["github.run_id"] = strconv.Itoa(g.runs)
	temp := g.TempDir()
	predefined := map[string]string{
		"GITHUB_EVENT_NAME": event, "GITHUB_WORKFLOW": g.workflow.Name, "GITHUB_API_URL": g.api, "GITHUB_REPOSITORY": "team/infra",
		"GITHUB_WORKFLOW_REF": "team/infra/.github/workflows/infra.yml@refs/heads/main",
		"RUNNER_TEMP":         temp, "GITHUB_OUTPUT": temp + "/outputs", "GITHUB_STEP_SUMMARY": temp + "/summary",
	}
	job := g.workflow.Jobs[name]
	code := 0
	for _, step := range job.Steps {
		if gitHubExpression.MatchString(step.Run) {
			g.Fatalf("GitHub would put a value into the text of this script:\n%s", step.Run)
		}
		if !g.isDue(step, event, code) {
			continue
		}
		if step.Uses != "" {
			g.clone(cmp.Or(g.expand(step.With.Ref), commit), step.With.Submodules == "recursive", step.With.LFS)
			continue
		}
		got := g.shell(step.Run, predefined, g.expandAll(g.workflow.Env), g.expandAll(job.Env), g.expandAll(step.Env))
		if code != 0 {
			g.wantCode(got, 0) // the comment and the cancel must work after a failure
		}
		code = cmp.Or(code, got)
	}
	g.wantCode(code, want)
	summary, _ := os.ReadFile(predefined["GITHUB_STEP_SUMMARY"])
	g.summary = string(summary)
	outputs, _ := os.ReadFile(predefined["GITHUB_OUTPUT"])
	return strings.TrimSpace(string(outputs))
}

// isDue reports whether a step runs after the earlier steps have ended with code.
func (g *gitHub) isDue(step gitHubStep, event string, code int) bool {
	hasInputs := g.values["inputs.stack"]+g.values["inputs.hash"] != ""
	switch step.If {
	case "":
		return code == 0
	case "${{ !inputs.stack && !inputs.hash }}":
		return code == 0 && !hasInputs
	case "inputs.stack || inputs.hash":
		return code == 0 && hasInputs
	case "github.event_name != 'workflow_dispatch'": // this and the next are the last release's
		return code == 0 && event != dispatch
	case "github.event_name == 'workflow_dispatch'":
		return code == 0 && event == dispatch
	case "${{ !cancelled() && github.event_name == 'pull_request' }}":
		return code != cancelled && event == pullRequest
	case "cancelled()":
		return code == cancelled
	}
	g.Fatalf("this test does not know the condition %s", step.If)
	return false
}

var gitHubExpression = regexp.MustCompile(`\$\{\{.*?\}\}`)

func (g *gitHub) expand(text string) string {
	return gitHubExpression.ReplaceAllStringFunc(text, func(expression string) string {
		value, known := g.values[strings.Trim(expression, "${ }")]
		if !known {
			g.Fatalf("this test does not know the expression %s", expression)
		}
		return value
	})
}

func (g *gitHub) expandAll(env map[string]string) map[string]string {
	expanded := map[string]string{}
	for name, text := range env {
		expanded[name] = g.expand(text)
	}
	return expanded
}

// ServeHTTP serves the comments on pull request 7, and takes requests to start the workflow.
func (g *gitHub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	type comment struct {
		ID   int               `json:"id"`
		Body string            `json:"body"`
		User map[string]string `json:"user"`
	}
	var sent struct{ Body, Ref string }
	_ = json.NewDecoder(r.Body).Decode(&sent)
	switch r.Header.Get("Authorization") + " " + r.Method + " " + strings.TrimPrefix(r.URL.Path, "/repos/team/infra/issues/") {
	case "Bearer token GET 7/comments":
		var list []comment
		for id, body := range g.comments {
			list = append(list, comment{id, body, map[string]string{"login": "github-actions[bot]"}})
		}
		list[0].User["login"] = "colleague"
		_ = json.NewEncoder(w).Encode(list)
	case "Bearer token POST 7/comments":
		g.comments = append(g.comments, sent.Body)
	case "Bearer token PATCH comments/1", "Bearer token PATCH comments/2":
		id, _ := strconv.Atoi(path.Base(r.URL.Path))
		g.comments[id] = sent.Body
	case "Bearer token DELETE comments/1", "Bearer token DELETE comments/2":
		id, _ := strconv.Atoi(path.Base(r.URL.Path))
		g.comments[id] = ""
	case "Bearer token POST /repos/team/infra/actions/workflows/infra.yml/dispatches":
		if sent.Ref != "main" || g.workflow.Jobs["apply"].Permissions["actions"] != "write" {
			http.Error(w, "", http.StatusForbidden)
			return
		}
		g.restarts++
	default:
		http.NotFound(w, r)
	}
}
