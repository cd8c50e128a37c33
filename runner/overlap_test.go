package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/naming"
)

func rootOptions(root, workdir string) Options {
	return Options{Op: naming.Apply, Root: root, Workdir: workdir, Bin: []string{"false"}, Backend: "http", Result: "result.json"}
}

func TestRunDeletesNothingThatNoRunHasMade(t *testing.T) {
	local := localOptions()
	local.Workdir = "checkout"
	for _, name := range []string{"root/main.tf", ".terraform/environment", ".called-a/x", "recovery/runbook.md", "removed/main.tf", "restore.tfstate", "cli.tfrc"} {
		own := filepath.Join("checkout", name)
		t.Chdir(filetest.Tree(t, map[string]string{"m/main.tf": "", own: "mine"}))
		for _, o := range []Options{rootOptions("m", "checkout"), local} {
			res, err := Run(t.Context(), o, Host{})
			entries, _ := os.ReadDir("checkout")
			if !isRefused(res) || !filetest.Exists(own) || len(entries) != 1 {
				t.Errorf("%s, local %t: %v; the checkout has %v", name, o.Local, err, entries)
			}
		}
	}
}

func TestSourceMustNotOverlapUsedWorkdir(t *testing.T) {
	for name, o := range map[string]Options{
		"the directory":   rootOptions("work", "work"),
		"its root":        rootOptions("work/root", "work"),
		"below its root":  rootOptions("work/root/m", "work"),
		"through a link":  rootOptions("link", "work"),
		"an archive":      rootOptions("work/root/a.tar.gz//m", "work"),
		"a module":        {Op: naming.Plan, Local: true, Module: "work", Workdir: "work", Result: DefaultResult},
		"a rendered root": {Op: naming.Apply, Module: "work", Config: "work/root/m", Workdir: "work", Result: "result.json"},
	} {
		t.Chdir(filetest.Tree(t, map[string]string{"work/.running": "", "work/main.tf": "", "work/root/m/main.tf": ""}))
		if err := os.Symlink("work/root/m", "link"); err != nil {
			t.Fatal(err)
		}
		res, err := Run(t.Context(), o, Host{})
		if !isRefused(res) || !strings.Contains(err.Error(), "--workdir") || !filetest.Exists("work/root/m/main.tf") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRootAroundOrInsideWorkdirIsCopiedOnce(t *testing.T) {
	for root, workdir := range map[string]string{".": "work", "prod": "."} {
		t.Chdir(filetest.Tree(t, map[string]string{filepath.Join(root, "main.tf"): "# ../root"}))
		for range 2 {
			s := prepared(t, rootOptions(root, workdir))
			nested, err := os.Lstat(filepath.Join(s.dir.Tree(), s.dir.Tree()))
			if err == nil && nested.IsDir() {
				t.Errorf("--root %s --workdir %s: the tree has a copy of itself", root, workdir)
			}
			s.dir.Close()
		}
	}
}
