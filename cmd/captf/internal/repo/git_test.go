package repo

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/gittest"
)

// Git started anywhere else would lack the precautions of [Git].
func TestOnlyThisPackageStartsGit(t *testing.T) {
	captf := os.DirFS("../..")
	startsGit := regexp.MustCompile(`exec\.\w+\(.*"git"`)
	var found []string
	err := fs.WalkDir(captf, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(captf, file)
		if startsGit.Match(text) {
			found = append(found, file)
		}
		return err
	})
	if err != nil || !slices.Equal(found, []string{"internal/repo/git.go"}) {
		t.Errorf("git is started in %q, error %v", found, err)
	}
}

// A hook gets such variables, and they would lead each question about a submodule to the hook's own repository.
func TestVariablesChooseNoOtherRepository(t *testing.T) {
	repos := gittest.New(t)
	want := repos.Commit("r", map[string]string{"a": ""})
	repos.Commit("other", nil)
	top := repos.Git("r", "rev-parse", "--show-toplevel")
	t.Setenv("GIT_DIR", repos.Git("other", "rev-parse", "--absolute-git-dir"))
	if got, err := Git(top, "rev-parse", "HEAD"); got != want+"\n" {
		t.Errorf("got %q, error %v; want %s", got, err, want)
	}
}
