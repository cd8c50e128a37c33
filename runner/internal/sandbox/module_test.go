package sandbox

import (
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/source"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

func TestModuleAboveTheWorkingDirectoryIsCopiedAndFollowsItsOriginal(t *testing.T) {
	g := onS3(t)
	module := filepath.Join(filepath.Dir(g.Dir.Path), "module")
	filetest.Put(t, module+"/main.tf", "# original")
	g.put("config/main.tf.json", `{"module": {"role": {"source": "../../module"}}}`)
	called := func() string {
		dir := workdir.At(g.Dir.Path)
		_, err := Fill(t.Context(), &source.Source{Config: filepath.Join(g.top, "config"), Module: module, Dir: dir, Steps: g.Steps})
		g.must(err)
		real, err := filepath.EvalSymlinks(dir.Root) // as the kernel does before it follows a ..
		g.must(err)
		return g.text(real, "../../module/main.tf")
	}
	called()
	filetest.Put(t, filepath.Join(g.Dir.Called("role"), module, "main.tf"), "# edited")
	if got := called(); got != "# edited" || g.text(module, "main.tf") != "# original" {
		t.Errorf("the root calls %q, and the original has %q", got, g.text(module, "main.tf"))
	}
	filetest.Put(t, module+"/main.tf", "# new")
	if got := called(); got != "# new" {
		t.Errorf("after an edit of the original, the root calls %q", got)
	}
}
