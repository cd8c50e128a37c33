package request

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/cmd/captf/internal/folder"
	"github.com/captf/captf-runner/internal/test/gittest"
)

func TestCheckoutOf(t *testing.T) {
	const removed = ""
	for name, tt := range map[string]struct {
		file, text string
		changed    bool
	}{
		"a file of another root": {"other/main.tf", "# edited", false},
		"an edit":                {"root/main.tf", `module "m" { source = "../module" } # edited`, true},
		"an edit of its module":  {"module/main.tf", "# edited", true},
		"an ignored file":        {"root/terraform.tfvars", "a = 1", true},
		"a deletion":             {"root/more.tf", removed, true},
		"what is not uploaded":   {"root/terraform.tfstate", "{}", false},
	} {
		t.Run(name, func(t *testing.T) {
			repos := gittest.New(t)
			commit := repos.Commit("r", map[string]string{
				".gitignore": "*.tfvars", "root/main.tf": `module "m" { source = "../module" }`, "root/more.tf": "#", "module/main.tf": "#", "other/main.tf": "#",
			})
			repos.Git("r", "reset", "--hard")
			top := repos.Git("r", "rev-parse", "--show-toplevel")
			err := os.WriteFile(filepath.Join(top, tt.file), []byte(tt.text), 0o600)
			if tt.text == removed {
				err = os.Remove(filepath.Join(top, tt.file))
			}
			if err != nil {
				t.Fatal(err)
			}
			dir := filepath.Join(top, "root")
			packed, err := folder.Options{}.Pack(dir)
			got, want := checkoutOf(dir, packed.Paths), checkout{commit, tt.changed}
			if err != nil || got != want {
				t.Errorf("got %+v, error %v; want %+v", got, err, want)
			}
			untracked := filepath.Join(top, "untracked")
			if os.Mkdir(untracked, 0o700) != nil || checkoutOf(untracked, nil) != (checkout{}) {
				t.Error("a folder that git does not track has a commit")
			}
		})
	}
}
