package sandbox

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/preparing/worktree"
)

func TestDigestNoticesEachChangeOfWhatWasCopied(t *testing.T) {
	put := func(name string) func(string) error {
		return func(top string) error { filetest.Put(t, filepath.Join(top, name), "# new"); return nil }
	}
	for name, row := range map[string]struct {
		change  func(top string) error
		noticed bool
	}{
		"an edit of the root":    {put("env/main.tf"), true},
		"a new file of a module": {put("modules/net/more.tf"), true},
		"a deleted file":         {func(top string) error { return os.Remove(top + "/modules/net/old.tf") }, true},
		"a deleted module":       {func(top string) error { return os.RemoveAll(top + "/modules") }, true},
		"a renamed file":         {func(top string) error { return os.Rename(top+"/modules/net/old.tf", top+"/modules/net/old.tf.off") }, true},
		"the same file once more": {func(top string) error {
			return os.Chtimes(top+"/env/main.tf", time.Time{}, time.Now().Add(time.Second))
		}, false},
		"a folder that is a link": {put("other/main.tf"), false},
		"an init in the checkout": {put("env/.terraform/terraform.tfstate"), false},
		"the run's own directory": {put("env/work/captf.tfplan"), false},
	} {
		top := filetest.Tree(t, map[string]string{
			"env/main.tf": `module "m" { source = "../modules/net" }`, "env/work/.running": "", "modules/net/old.tf": "", "other/main.tf": "",
		})
		dir := workdir.At(top + "/env/work")
		copied, err := worktree.Copy(top+"/env", dir.Tree())
		if err != nil {
			t.Fatal(err)
		}
		dir.Root = copied.Dir()
		originals := originalsOf(top+"/env", dir)
		before := digestOf(originals, dir)
		if err := row.change(top); err != nil {
			t.Fatal(err)
		}
		if noticed := digestOf(originals, dir) != before; noticed != row.noticed {
			t.Errorf("%s: noticed is %t", name, noticed)
		}
	}
}
