//go:build integration

package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// servers is a root module with one resource that stays, and one for each server.
const servers = `
variable "size" { default = 0 }
resource "terraform_data" "db" {}
resource "terraform_data" "server" { count = var.size }
`

// repositories holds the git repositories of a test, with their files checked out.
type repositories struct{ gittest.Repos }

func (r repositories) commit(repo string, files map[string]string) string {
	commit := r.Commit(repo, files)
	r.Git(repo, "reset", "--hard")
	return commit
}

func (r repositories) top(repo string) string { return r.Git(repo, "rev-parse", "--show-toplevel") }

// clone returns the top of a new clone.
func (r repositories) clone(t *testing.T, repo string, flags ...string) string {
	dir := t.TempDir()
	r.Git(repo, append(append([]string{"clone"}, flags...), "file://"+r.top(repo), dir)...)
	return dir
}

func TestApplyFromAnotherRepositoryStops(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	repos := repositories{gittest.New(t)}
	repos.commit("shop", map[string]string{"infra/main.tf": servers})
	repos.commit("blog", map[string]string{"infra/main.tf": `resource "terraform_data" "db" { triggers_replace = "blog" }`})
	repos.commit("wiki", map[string]string{"terraform/main.tf": `resource "terraform_data" "wiki" {}`})
	s.launch(0, "apply --image stock --var size=1 -f "+repos.top("shop")+"/infra")
	s.launch(4, "apply -f "+repos.top("blog")+"/infra", "would keep none", "another repository", "terraform_data.db (replace)")
	wiki := " -f " + repos.top("wiki") + "/terraform"
	p := s.newPerson()
	said := p.wantSaid("captf launch apply prod --auto-approve --diff=false"+wiki, 4, `the folder "terraform", and the last apply had "infra"`)
	s.wantResources(2)
	_, plan, _ := strings.Cut(said, "  -> ")
	plan, _, _ = strings.Cut(plan, "\n")
	p.wantSaid("captf launch apply prod --approve $("+plan+")"+wiki, 0, "2 destroyed")
}

func TestApplyWithoutTheLastVariablesStops(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	repos := repositories{gittest.New(t)}
	repos.commit("r", map[string]string{"infra/main.tf": servers, "prod.tfvars": "size = 3", "stage.tfvars": "size = 1", ".gitignore": "terraform.tfvars"})
	top := repos.top("r")
	apply := "apply --image stock -f " + top + "/infra"
	s.launch(0, apply+" --var-file "+top+"/prod.tfvars")
	s.launch(4, apply+" --var-file "+top+"/stage.tfvars", "the variable file prod.tfvars", "for size")
	filetest.Put(t, top+"/infra/terraform.tfvars", "size   = 3")
	s.launch(0, apply, "no changes")
	fresh := "apply -f " + repos.clone(t, "r") + "/infra"
	s.launch(4, fresh, "the variable file terraform.tfvars")
	s.keyboard = strings.NewReader("yes\n")
	s.launch(0, fresh, "warning: the last apply had the variable file terraform.tfvars", "3 destroyed")
}

func TestApplyWithoutTheShellsVariableStops(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], servers)
	p, flags := s.newPerson(), " prod --image stock -f "+s.dir
	p.wantSaid("TF_VAR_size=1 captf launch apply --auto-approve"+flags, 0)
	p.wantSaid("captf launch apply --auto-approve"+flags, 4, "a TF_VAR_ variable or a --var for size", "terraform_data.server[0] (delete)")
	s.wantResources(2)
	p.wantSaid("captf launch apply --approve $(captf launch plan"+flags+")"+flags, 0, "warning: the last apply had a TF_VAR_ variable", "1 destroyed")
}

func TestApplyOfAnOlderCommitStops(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	repos := repositories{gittest.New(t)}
	repos.commit("r", map[string]string{"main.tf": servers})
	notPulled := repos.clone(t, "r")
	applied := repos.commit("r", map[string]string{"cache.tf": `resource "terraform_data" "cache" {}`})
	s.launch(0, "apply --image stock -f "+repos.clone(t, "r", "--depth=1"))
	s.launch(4, "apply -f "+notPulled, "an ancestor of the applied commit "+applied[:8], "terraform_data.cache (delete)")
	s.launch(0, "apply -f "+notPulled+" --target terraform_data.db --replace terraform_data.db", "1 destroyed")

	branch := func(args ...string) { repos.Git("r", append([]string{"-C", notPulled}, args...)...) }
	branch("switch", "--create", "feature")
	branch("commit", "--allow-empty", "--message=mine")
	s.launch(4, "apply -f "+notPulled, "lacks commit "+applied[:8]+" of the trunk", "terraform_data.cache (delete)")
	branch("pull", "--rebase", "origin", "main")
	s.launch(0, "apply -f "+notPulled, "no changes")
}

// Each step deletes a server.
func TestDailyWorkNeedsNoApproval(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	repos := repositories{gittest.New(t)}
	repos.commit("r", map[string]string{"README": ""})
	repos.commit("r", map[string]string{"infra/main.tf": servers, "prod.tfvars": "size = 9"})
	top, folder, file := repos.top("r"), "infra", "prod.tfvars"
	apply := func(top, flags string) {
		t.Helper()
		s.launch(0, "apply -f "+filepath.Join(top, folder)+" --var-file "+filepath.Join(top, file)+flags, "1 destroyed")
	}
	s.launch(0, "apply --image stock -f "+top+"/infra --var-file "+top+"/prod.tfvars")

	filetest.Put(t, top+"/prod.tfvars", "size = 8")
	repos.Git("r", "commit", "--all", "--amend", "--no-edit")
	apply(top, "")

	repos.Git("r", "switch", "--create", "feature")
	repos.commit("r", map[string]string{"more.tfvars": "size = 7", "infra/old.tf": `resource "terraform_data" "old" {}`})
	apply(top, " --var-file "+top+"/more.tfvars")

	// a squash merge renames the folder and a file, and a pipeline applies it from a shallow clone of another remote
	repos.Git("r", "switch", "main")
	repos.Git("r", "merge", "--squash", "feature")
	repos.Git("r", "rm", "--force", "infra/old.tf", "prod.tfvars")
	repos.Git("r", "mv", "infra", "live")
	repos.Git("r", "mv", "more.tfvars", "live.tfvars")
	repos.commit("r", nil)
	folder, file = "live", "live.tfvars"
	apply(repos.clone(t, "r", "--depth=1", "--origin=mirror"), " --diff=false")

	temporary := filepath.Join(t.TempDir(), "vars")
	filetest.Put(t, temporary, "size = 6")
	s.launch(0, "apply -f "+top+"/live --var-file "+temporary, "1 destroyed")
	s.newPerson().wantSaid("echo 'size = 5' | captf launch apply prod --auto-approve -f "+top+"/live --var-file /dev/stdin", 0, "1 destroyed")
}

func TestRecordedApplyStopsAtAMovedModule(t *testing.T) {
	repos := repositories{gittest.New(t)}
	repos.commit("module", map[string]string{"main.tf": `resource "terraform_data" "db" {}` + "\n" + `resource "terraform_data" "cache" {}`})
	commit := repos.commit("r", map[string]string{"main.tf": servers + `module "m" { source = "git::file://` + repos.top("module") + `?ref=main" }`})
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	s.launch(0, "apply --image stock --var size=1 -f "+repos.top("r"))
	s.launch(0, "apply --recorded --var size=0", "1 destroyed")
	if said := s.newPerson().wantSaid("captf history prod", 0); strings.Count(said, commit[:8]) != 2 {
		t.Errorf("want the commit of both applies:\n%s", said)
	}
	repos.commit("module", map[string]string{"main.tf": `resource "terraform_data" "db" {}`})
	s.launch(4, "apply --recorded", "the files of module.m are not those of the last apply")
	s.launch(0, "apply -f "+repos.top("r"), "1 destroyed")
}

func TestRecordedApplyStopsAfterAnEditOfTheState(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], servers)
	s.launch(0, "apply --image stock -f DIR")
	s.write("found.tf", `resource "terraform_data" "found" {}`)
	s.launch(0, "exec -f DIR -- import terraform_data.found id")
	s.launch(4, "apply --recorded", "the import of job", "apply the folder")
	s.launch(0, "apply -f DIR", "no changes")

	s.launch(0, "exec -- state mv terraform_data.found terraform_data.moved")
	background := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	s.check(s.client.BatchV1().Jobs(s.object.Namespace).DeleteCollection(s.Context(), background, metav1.ListOptions{}))
	s.launch(4, "apply --recorded", "the state mv of", "terraform_data.moved (delete)")
	s.check(os.Remove(filepath.Join(s.dir, "found.tf")))
	s.launch(0, "apply -f DIR --var size=1", "1 destroyed")
	s.launch(0, "apply --recorded --var size=0", "1 destroyed")
}
