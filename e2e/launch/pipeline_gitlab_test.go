//go:build integration && e2e

package launch

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// gitLab runs the scripts of gitlab.yml, and of the child pipeline that its job plan writes.
type gitLab struct {
	*pipeline
	file struct {
		Default       struct{ Image string }
		Variables     map[string]string
		Base          gitLabJob `json:".captf"`
		Plan, Approve gitLabJob
		Apply         gitLabJob `json:".apply"`
	}
	triggerToken string // the value of the CI/CD variable
	api          string
	jobs         int
}

type gitLabJob struct {
	Extends, When string
	Rules         []gitLabRule
	Variables     map[string]string
	BeforeScript  []string `json:"before_script"`
	Script        []string
	AfterScript   []string `json:"after_script"`
}

type gitLabRule struct{ If string }

func newGitLab(p *pipeline) *gitLab {
	g := &gitLab{pipeline: p, triggerToken: "trigger-token"}
	p.readExample("gitlab.yml", &g.file)
	if g.file.Plan.Extends != ".captf" || g.file.Apply.Extends != ".captf" || g.file.Apply.When != "manual" {
		p.Fatal("want that both jobs extend .captf, and that the apply is manual")
	}
	if g.file.Default.Image == "" {
		p.Fatal("without an image, a job on Docker or Kubernetes finds no captf")
	}
	api := httptest.NewServer(g)
	p.Cleanup(api.Close)
	g.api = api.URL
	return g
}

func (g *gitLab) start(event string, code int) map[string]applyJob {
	g.Helper()
	_, commit := g.trigger(event)
	source := cmp.Or(map[string]string{pullRequest: "merge_request_event", dispatch: "web", restart: "trigger"}[event], event)
	if !slices.ContainsFunc(g.file.Plan.Rules, func(rule gitLabRule) bool { return strings.Contains(rule.If, source) }) {
		g.Fatalf("no rule of the job plan names the source %s", source)
	}
	g.runJob(g.file.Plan, nil, source, commit, code)
	isApproved := slices.ContainsFunc(g.file.Approve.Rules, func(rule gitLabRule) bool { return strings.Contains(rule.If, source) })
	if code == cancelled || !isApproved {
		return nil
	}
	var child map[string]json.RawMessage
	g.readYAML(filepath.Join(g.checkout, "apply.yml"), &child)
	delete(child, "include")
	if len(child) == 0 {
		g.Fatal("GitLab refuses a child pipeline without a job")
	}
	jobs := map[string]applyJob{}
	for _, text := range child {
		var job gitLabJob
		g.check(json.Unmarshal(text, &job))
		if job.Extends == ".apply" {
			jobs[job.Variables["STACK"]] = func(code int) {
				g.Helper()
				g.runJob(g.file.Apply, job.Variables, "parent_pipeline", commit, code)
			}
		}
	}
	return jobs
}

func (g *gitLab) runJob(job gitLabJob, variables map[string]string, source, commit string, want int) {
	g.Helper()
	g.jobs++
	env := map[string]string{
		"COMMENT_TOKEN": "token", "TRIGGER_TOKEN": g.triggerToken, "EXAMPLE_SECRET": g.secret,
		"CI_PIPELINE_SOURCE": source, "CI_DEFAULT_BRANCH": "main", "CI_JOB_URL": "https://gitlab.example/jobs/" + strconv.Itoa(g.jobs),
		"CI_API_V4_URL": g.api, "CI_PROJECT_ID": "3", "CI_MERGE_REQUEST_IID": "7",
	}
	for name, text := range g.file.Variables {
		env[name] = os.Expand(text, func(other string) string { return env[other] })
	}
	g.clone(commit, env["GIT_SUBMODULE_STRATEGY"] == "recursive", false)
	code := g.shell(strings.Join(slices.Concat(g.file.Base.BeforeScript, job.Script), "\n"), env, variables)
	g.wantCode(code, want)
	env["CI_JOB_STATUS"] = cmp.Or(map[int]string{0: "success", cancelled: "canceled"}[code], "failed")
	g.wantCode(g.shell(strings.Join(g.file.Base.AfterScript, "\n"), env, variables), 0)
}

// ServeHTTP serves the comments on merge request 7, and takes requests to start the pipeline.
func (g *gitLab) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	type user struct {
		ID int `json:"id"`
	}
	type note struct {
		ID     int    `json:"id"`
		Body   string `json:"body"`
		Author user   `json:"author"`
	}
	bot := user{5}
	switch r.Header.Get("PRIVATE-TOKEN") + " " + r.Method + " " + strings.TrimPrefix(r.URL.Path, "/projects/3/merge_requests/7/") {
	case "token GET /user":
		_ = json.NewEncoder(w).Encode(bot)
	case "token GET notes":
		var list []note
		for id, body := range g.comments {
			list = append(list, note{id, body, bot})
		}
		list[0].Author = user{6}
		_ = json.NewEncoder(w).Encode(list)
	case "token POST notes":
		g.comments = append(g.comments, r.FormValue("body"))
	case "token PUT notes/1", "token PUT notes/2":
		id, _ := strconv.Atoi(path.Base(r.URL.Path))
		g.comments[id] = r.FormValue("body")
	case "token DELETE notes/1", "token DELETE notes/2":
		id, _ := strconv.Atoi(path.Base(r.URL.Path))
		g.comments[id] = ""
	case " POST /projects/3/trigger/pipeline":
		if r.FormValue("token") != "trigger-token" || r.FormValue("ref") != "main" {
			http.NotFound(w, r)
			return
		}
		g.restarts++
	default:
		http.NotFound(w, r)
	}
}
