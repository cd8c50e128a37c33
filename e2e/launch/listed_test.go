//go:build integration

package launch

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/statesrv"
	"github.com/captf/captf-runner/internal/statesrv/store/memory"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// withStacks returns a person in a repository that has the site's root module in the folder infra, and a function that
// gives its captf.yaml these stacks.
func (s *site) withStacks(module string) (_ *person, list func(stacks string)) {
	repos := repositories{gittest.New(s.T)}
	repos.commit("r", map[string]string{"infra/main.tf": module, "other/main.tf": module})
	p := s.newPerson()
	p.cwd = repos.top("r")
	return p, func(stacks string) {
		filetest.Put(s.T, p.cwd+"/captf.yaml", "defaults: {image: stock, file: infra, namespace: "+s.object.Namespace+"}\nstacks: {"+stacks+"}")
	}
}

// lastCommand returns the last command that a text has on a line of its own.
func (s *site) lastCommand(text string) string {
	s.Helper()
	all := regexp.MustCompile(`(?m)^ +(?:-> )?(captf .*)$`).FindAllStringSubmatch(text, -1)
	if all == nil {
		s.Fatalf("no command in\n%s", text)
	}
	return all[len(all)-1][1]
}

func TestStackFileTakesASecretAway(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	s.secret("admin-login", "TOKEN", "hunter2")
	p, list := s.withStacks(servers)
	hasSecret := func(command string) bool {
		return strings.Contains(p.wantSaid("captf launch "+command+" --dry-run", 0), "name: admin-login")
	}
	list("prod")
	p.wantSaid("captf launch apply prod --auto-approve --env-from-secret admin-login", 0)
	p.wantSaid("captf launch plan prod", 2, "`env-from-secret: [admin-login]` to keep it, or `env-from-secret: []`")
	if !hasSecret("plan prod --stack-file none -f infra") || !hasSecret("plan prod --env-from-secret admin-login") {
		t.Error("a plan lacks the Secret without the file, or with its flag")
	}
	list("prod: {env-from-secret: []}")
	for command, want := range map[string]bool{"plan prod": false, "apply prod": false, "plan prod --recorded": true, "plan prod --destroy": true, "drift prod": true} {
		if hasSecret(command) != want {
			t.Errorf("%s has the Secret: %t", command, !want)
		}
	}
}

const ownBackend = "terraform {\n  backend \"http\" {}\n}"

// newState returns the address of a state on a new server.
func newState(t *testing.T) string {
	server := httptest.NewServer(statesrv.NewHandler(statesrv.NewStates(memory.New(), statesrv.Rules{}), statesrv.HandlerOptions{}))
	t.Cleanup(server.Close)
	return server.URL + "/states/prod"
}

func TestStackWithoutARecordTakesTheFilesRoot(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	state, module := newState(t), servers+ownBackend
	p, list := s.withStacks(module)
	s.write("main.tf", module)
	p.wantSaid(fmt.Sprintf("export CHECKPOINT_DISABLE=1; cd %s && %s init -backend-config=address=%s && %[2]s apply -auto-approve -var size=1", s.dir, s.runtime, state), 0)
	list("prod: {var: size=1, backend-config: 'address=" + state + "'}")

	p.wantSaid("captf launch plan prod", 0, "no changes")
	p.wantSaid("captf launch destroy prod --auto-approve --stack-file none", 2, "may keep its state in a backend of its own")
	p.wantSaid("captf launch recover prod", 0, "nothing to recover")
	p.wantSaid("captf launch drift prod --fail-on-drift --var size=2", 5, "no apply is recorded, so the root and the variables are those of captf.yaml")
	p.wantSaid("captf launch drift prod --fail-on-drift", 0)
	p.wantSaid("captf launch exec prod --dry-run -- state list", 0, "address="+state)

	t.Log("the state may be that of a stack in another namespace")
	p.wantSaid("captf launch apply prod --auto-approve --var size=0", 4, "has not applied yet", "terraform_data.server[0]")
	plan := "captf launch plan prod -n " + s.object.Namespace
	p.wantSaid("captf launch destroy prod --auto-approve", 4, "no apply is recorded, and the backend may hold", plan+" --destroy")
	refusal := p.wantSaid("captf launch destroy prod --auto-approve -f infra", 4, "has not applied yet")
	p.wantsPlan(refusal, plan+" -f infra --destroy", "2 destroyed")
	if left := p.wantSaid("captf state explain "+state, 0); strings.Contains(left, "terraform_data") {
		t.Errorf("the state has\n%s", left)
	}
}

func TestTypedBackendSettingAddsToTheFilesInEachOperation(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	p, list := s.withStacks(servers + ownBackend)
	list("prod: {backend-config: 'address=" + newState(t) + "'}")
	const typed = " --backend-config retry_max=1"
	p.wantSaid("captf launch apply prod --auto-approve --var size=1"+typed, 0)
	p.wantSaid("captf launch drift prod --fail-on-drift"+typed, 0)

	t.Log("no approval gets past --guard-deletes, so no plan is advised")
	p.wantSaid("captf launch apply prod --auto-approve --guard-deletes --var size=0"+typed, 4)
	if status := p.wantSaid("captf status prod", 0); strings.Contains(status, "launch plan") {
		t.Errorf("the status is\n%s", status)
	}
}

func TestSecondStackDoesNotTakeTheFirstOnesState(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], servers+fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}", filepath.Join(t.TempDir(), "state")))
	const apply = "apply --image stock -f DIR --var size="
	s.launch(0, apply+"2", "3 added")
	s.object.Name, s.object.Cluster = "stage", "stage"
	s.launch(2, apply+"1", "name the state of the stack prod")
	s.newPerson().consent(s.commandsIn(s.screen.String(), 1)[0])
	s.launch(4, apply+"1 --diff=false", "has not applied yet")
	if s.state() != nil {
		t.Error("a refused apply has tied the stack")
	}
	s.launch(0, apply+"3", "1 added")
	s.launch(0, apply+"1", "2 destroyed")
}

func TestRenamedKeyNeedsAnApproval(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	p, list := s.withStacks(servers)
	list("prod, live")
	p.wantSaid("captf launch apply prod --auto-approve", 0)
	p.wantSaid("captf launch apply live --auto-approve --dry-run", 0)

	p.wantSaid("sed s/prod,// captf.yaml >live.yaml; captf launch apply live --auto-approve --dry-run --stack-file live.yaml", 0)

	list("live, blog: {file: other}")
	p.wantSaid("captf status", 0, "prod (unlisted)")
	p.wantSaid("captf launch apply blog --auto-approve --dry-run", 0)
	refusal := p.wantSaid("captf launch apply live --auto-approve", 4, "the stack prod was applied with the same root", "captf launch plan live")
	s.object.Name, s.object.Cluster = "live", "live"
	p.wantSaid("captf launch plan live", 0, "warning: the stack prod")
	p.wantSaid("captf plan show live -o markdown", 0, "warning: the stack prod")

	stranger, listOwn := s.withStacks(servers + "# of another repository\n")
	listOwn("dns")
	if said := stranger.wantSaid("captf launch apply dns --auto-approve", 4, "perhaps of another repository"); strings.Contains(said, "state p") {
		t.Errorf("a stranger is told to take the state:\n%s", said)
	}

	advice := s.commandsIn(refusal, 2)
	p.wantSaid(advice[0], 0)
	p.wantSaid("mkdir live; captf state diff prod live && rmdir live", 0)
	p.wantSaid("captf launch apply live --auto-approve", 0, "no changes")
	p.consent(advice[1])
	if said := p.wantSaid("captf status", 0); strings.Contains(said, "unlisted") {
		t.Errorf("a forgotten stack is listed:\n%s", said)
	}
}

// wantsPlan checks that a refused launch, the status and the doctor all print this command to go on, and follows it
// through the approval, which has to say done.
func (p *person) wantsPlan(refusal, plan, done string) {
	p.Helper()
	status := p.wantSaid("captf status prod", 0, " plan\n")
	_, doctor := p.advice()
	for who, got := range map[string]string{"launch": p.lastCommand(refusal), "status": p.lastCommand(status), "doctor": doctor} {
		if got != plan {
			p.Errorf("%s advises %s, want %s", who, got, plan)
		}
	}
	p.wantSaid(plan, 0)
	p.wantSaid(p.lastCommand(p.wantSaid("captf status prod", 0, " approval\n")), 0, done)
}

func TestRefusedLaunchIsToldItsNextCommand(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	s.env = []string{"CAPTF_PROVIDERS=" + tools.Mirror(t)}
	world := t.TempDir()
	p, list := s.withStacks(`
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "n" { default = 5 }
resource "probe_file" "a" {
  count = var.n
  path  = "` + world + `/${count.index}"
}`)
	filetest.Put(t, p.cwd+"/prod.tfvars", "n = 6")
	list("prod: {var-file: prod.tfvars}")
	p.wantSaid("captf launch apply prod --auto-approve", 0)
	list("prod")
	plan := "captf launch plan prod -n " + s.object.Namespace
	p.wantsPlan(p.wantSaid("captf launch apply prod --auto-approve", 4, "may have the wrong inputs"), plan, "1 destroyed")

	s.check(os.RemoveAll(world))
	refusal := p.wantSaid("captf launch destroy prod --auto-approve", 4, "wrong-place")
	if doctor, _ := p.advice(); strings.Contains(refusal+doctor, "--expect-plan") || strings.Contains(refusal, "launch destroy") {
		t.Errorf("the advice is for other users, or repeats the refused command:\n%s\n%s", refusal, doctor)
	}
	p.wantsPlan(refusal, plan+" --destroy", "destroy succeeded")
}
