//go:build integration || matrix

package input

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/runner/naming"
)

// monorepo commits a root whose resources are named after the version. It calls a module above
// itself, and one in another repository on the same server.
func monorepo(repos gittest.Repos, server, version string) (commit string) {
	repos.Commit("lib", map[string]string{"main.tf": `resource "terraform_data" "lib" {}`})
	return repos.Commit("infra", map[string]string{
		"modules/net/main.tf": `resource "terraform_data" "` + version + `" {}`,
		"envs/prod/main.tf":   `module "net" { source = "../../modules/net" }` + "\n" + `module "lib" { source = "git::` + server + `/lib" }`,
	})
}

func fromGit(t *testing.T, source string, more ...string) []string {
	return append([]string{"--root", "git::" + source, "--config", t.TempDir(), "--module", naming.ModulePath}, more...)
}

func hasVersion(t *testing.T, f *harness.Fixture, version string) {
	t.Helper()
	got := strings.Join(harness.ParseState(t, f.Backend.State(t)).Addresses(), " ")
	if !strings.Contains(got, "terraform_data.lib") || !strings.Contains(got, "terraform_data."+version) {
		t.Errorf("the state has %s, want lib and %s", got, version)
	}
}

// keptSecret wants a secret to be in nothing that a run has printed or left.
func keptSecret(t *testing.T, f *harness.Fixture, o harness.Outcome, secret string) {
	t.Helper()
	if strings.Contains(o.String(), secret) {
		t.Errorf("the login is shown:\n%s", o)
	}
	err := filepath.WalkDir(f.Dir, func(path string, _ fs.DirEntry, err error) error {
		if content, _ := os.ReadFile(path); strings.Contains(string(content), secret) {
			t.Errorf("the login is in %s", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
