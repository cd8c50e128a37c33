//go:build matrix

package input

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestRootFromGitByKey(t *testing.T) {
	f := harness.New(t, tools.AnyRuntime(t), harness.NewStatesrv)
	repos, host, user := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t)
	address := repos.SSH(host, user)
	server := "ssh://git@" + address
	f.Env = append(f.Env, gitsource.EnvSSHKey+"="+user.Private, gitsource.EnvKnownHosts+"="+host.KnownAs(address))
	monorepo(repos, server, "one")
	o := f.Must(t, 0, "apply", fromGit(t, server+"/infra//envs/prod")...)
	hasVersion(t, f, "one")
	keptSecret(t, f, o, strings.Split(user.Private, "\n")[3])
}

// ssh ignores HOME, so the guide names the mounted files in a variable.
func TestModuleFromGitWithTheSSHCommandOfTheJobPage(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(tools.Root(t), "docs", "job.md"))
	shown := regexp.MustCompile(`name: GIT_SSH_COMMAND, value: "(.*)"`).FindSubmatch(page)
	if shown == nil {
		t.Fatalf("the page has no such variable: %v", err)
	}
	f := harness.New(t, tools.AnyRuntime(t), harness.NewStatesrv)
	repos, host, user := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t)
	address := repos.SSH(host, user)
	repos.Commit("lib", map[string]string{"main.tf": `resource "terraform_data" "lib" {}`})
	home := filetest.Tree(t, map[string]string{".ssh/id_ed25519": user.Private, ".ssh/known_hosts": host.KnownAs(address)})
	if err := os.Chmod(filepath.Join(home, ".ssh/id_ed25519"), 0o600); err != nil { // ssh demands that of a file that its user owns
		t.Fatal(err)
	}
	f.Env = append(f.Env, "HOME="+home, "GIT_SSH_COMMAND="+strings.ReplaceAll(string(shown[1]), "/root", home))
	f.Write(t, "lib.tf", `module "lib" { source = "git::ssh://git@`+address+`/lib" }`)
	harness.CheckText(t, f.Must(t, 0, "apply", "--pass-env=HOME").Stdout, []string{"module.lib.terraform_data.lib: Creation complete"})
}
