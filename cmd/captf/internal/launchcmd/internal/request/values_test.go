package request

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/cmd/captf/internal/folder"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
)

func TestLastingName(t *testing.T) {
	repos, elsewhere := gittest.New(t), t.TempDir()
	top := repos.Git("r", "rev-parse", "--show-toplevel")
	t.Chdir(top)
	for file, want := range map[string]string{
		"envs/prod.tfvars": "envs/prod.tfvars", top + "/envs/prod.tfvars": "envs/prod.tfvars", "infra/prod.tfvars": "prod.tfvars",
		"../beside.tfvars": "../../beside.tfvars", "tmp.a1b2c3": "", elsewhere + "/prod.tfvars": "",
	} {
		filetest.Put(t, filepath.Join(top, "infra/main.tf"), "")
		filetest.Put(t, file, "")
		if got := lastingName(file, "infra"); got != want {
			t.Errorf("%s is called %q, want %q", file, got, want)
		}
	}
	if got := lastingName("/dev/stdin", ""); got != "" {
		t.Errorf("a pipe is called %q", got)
	}
}

func TestValuesOfAnArchive(t *testing.T) {
	top := filetest.Tree(t, map[string]string{
		"infra/main.tf": "", "infra/terraform.tfvars": "\ufeffa = 1\r\nb = 1\r\n", "infra/sub/terraform.tfvars": "c = 1", "shared/vars": "b = 2",
	})
	if err := os.Symlink("../shared/vars", top+"/infra/a.auto.tfvars"); err != nil {
		t.Fatal(err)
	}
	packed, err := folder.Options{}.Pack(top + "/infra")
	if err != nil {
		t.Fatal(err)
	}
	got := inputs{root: packed.Files, Root: packed.Root}.withValues(provenance.Source{})
	if want := map[string]string{"a": "a=1", "b": "b=2"}; !maps.Equal(got.Values, want) || len(got.Files) != 2 {
		t.Errorf("got %+v, want %v from two files", got, want)
	}
}

func TestKinshipIn(t *testing.T) {
	repos := gittest.New(t)
	first, second, other := repos.Commit("r", nil), repos.Commit("r", nil), repos.Commit("other", map[string]string{"a": ""})
	dir := repos.Git("r", "rev-parse", "--show-toplevel")
	if kinshipIn(dir, first, second) != provenance.Behind || kinshipIn(dir, second, first) != provenance.Related || kinshipIn(dir, second, other) != provenance.Unknown {
		t.Error("an ancestor, a later commit or an unknown one is taken for something else")
	}
}
