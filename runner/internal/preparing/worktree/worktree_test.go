package worktree

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// Each row is what a run does in the worktree, and a check in the module after the write-back. $M is
// the module, and $R is where its removed files are kept.
func TestWorktree(t *testing.T) {
	for name, row := range map[string]struct{ run, check string }{
		"reads":                          {`cat .terraform.lock.hcl dir/file ../common ../../other/terraform.tfstate; test ${PWD##*/} = vpc`, `test "$(cat file)" = old`},
		"sees nothing of others":         {`test ! -e terraform.tfstate -a ! -e .terraform -a ! -e ../.captf`, `test -e terraform.tfstate`},
		"goes up from a folder":          {`echo new > made; (cd dir; cat ../made > ../file; cp ../made ../zip); test $(cat file)$(cat zip) = newnew`, `test $(cat file) = new`},
		"copies a folder":                {`cp -r dir build; rm build/file`, `test -f dir/file -a -d build -a ! -e build/file`},
		"replaces a file":                {`rm dir/file; echo new > dir/file`, `test $(cat dir/file) = new`},
		"replaces by the other type":     {`rm -r dir file; touch dir; mkdir file`, `test -f dir -a -d file`},
		"prunes a copy of what it names": {`cp -r ../app pkg; rm pkg/file; test $(find ../app -type f)`, `test -f ../app/file -a ! -e pkg/file`},
		"renames what it names":          {`mv ../app ../dist`, `test -f ../dist/file -a ! -L ../dist -a ! -e ../app`},
		"renames a link over a file":     {`mv ../common file`, `test ! -L file -a -f ../common`},
		"clones":                         {`mkdir -p repo/.git; touch repo/.git/HEAD`, `test -f repo/.git/HEAD`},
		"is killed":                      {`touch made; rm file ../common`, `test -f made -a -f file -a -f ../common`},
		"writes":                         {`mkdir -p a/b ../c; touch a/b/f ../c/f dir/f; ln -s file link`, `test -f a/b/f -a -f ../c/f -a -f dir/f -a -L link -a ! -L a`},
		"writes an older file":           {`rm file; echo new > file; touch -t 200001010000 file`, `test $(cat file) = new`},
		"removes":                        {`rm file ../common`, `test ! -e file -a ! -e ../common -a -f $R/file -a -f $R/../common`},
		"renames":                        {`mv file moved; mv ../common ../moved`, `test ! -e file; cat moved ../moved`},
		"renames a folder":               {`mv dir moved; mkdir dir`, `cat moved/file; rmdir dir`},
		"makes a folder anew":            {`rm -r dir; mkdir dir; touch dir/new`, `test -f dir/new -a ! -e dir/file -a -f $R/dir/file`},
		"somebody edits":                 {`rm file ../common; echo run > file; echo own > $M/file; touch -t 210001010000 $M/file $M/../common`, `test $(cat file) = own -a -f ../common`},
		"somebody deletes":               {`rm $M/file`, `test ! -e file`},
		"the mirror is deleted":          {`rm main.tf file`, `test -f main.tf -a -f file`},
		"the runner's own files":         {`touch captf_backend_override.tf.json '~0001-v.auto.tfvars' errored.tfstate`, `! ls | grep -e captf -e tfvars -e errored`},
	} {
		for disk, parent := range map[string]string{"one disk": t.TempDir(), "two disks": "/dev/shm"} {
			t.Run(name+"/"+disk, func(t *testing.T) {
				dir, err := os.MkdirTemp(parent, "")
				if err != nil {
					t.Fatal(err)
				}
				defer os.RemoveAll(dir)
				files := map[string]string{}
				for name := range strings.FieldsSeq("main.tf .terraform.lock.hcl terraform.tfstate .terraform/x file dir/file ../app/file ../common ../.captf/x ../../other/terraform.tfstate") {
					files["live/vpc/"+name] = "old"
				}
				files["live/vpc/build.sh"] = "cp -r ../app pkg"
				module, work := filepath.Join(filetest.Tree(t, files), "live/vpc"), workdir.At(dir)
				sh := func(dir, script string) {
					cmd := exec.CommandContext(t.Context(), "sh", "-exc", script)
					cmd.Dir, cmd.Env = dir, append(os.Environ(), "M="+module, "R="+worktree{Tree: work.Tree()}.aside(module))
					if out, err := cmd.CombinedOutput(); err != nil {
						t.Fatalf("%v\n%s", err, out)
					}
				}
				if err := Make(module, work); err != nil {
					t.Fatal(err)
				}
				sh(work.Root, row.run)
				if err := WriteBack(work, name == "is killed", slog.New(slog.DiscardHandler)); err != nil {
					t.Fatal(err)
				}
				sh(module, row.check)
			})
		}
	}
}

// A copy of a project still names the module of the original, whose files must stay as they are.
func TestCopiedWorktree(t *testing.T) {
	work, other := workdir.At(t.TempDir()), workdir.At(t.TempDir())
	if err := Make(filetest.Tree(t, map[string]string{"main.tf": ""}), work); err != nil {
		t.Fatal(err)
	}
	note, _ := os.ReadFile(worktreeNote(work))
	filetest.Put(t, worktreeNote(other), string(note))
	if err := WriteBack(other, true, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "remove "+worktreeNote(other)) {
		t.Errorf("error = %v", err)
	}
}

func TestLockFileKeepsItsHashesAfterAKilledRecovery(t *testing.T) {
	const lock = "provider \"a/b/c\" {\n  version = \"1.0.0\"\n  hashes = [\n    \"h1:x\",\n  ]\n}\n"
	for _, killed := range []bool{true, false} {
		module, work := filetest.Tree(t, map[string]string{"main.tf": "", ".terraform.lock.hcl": lock}), workdir.At(t.TempDir())
		if err := Make(module, work); err != nil {
			t.Fatal(err)
		}
		restore := work.TrustProviders()
		if during, _ := os.ReadFile(work.LockFile()); strings.Contains(string(during), "h1:") || len(work.Providers()) != 1 {
			t.Errorf("during the recovery:\n%s", during)
		}
		if !killed {
			restore()
		}
		inRoot, _ := os.ReadFile(work.LockFile())
		if err := WriteBack(work, killed, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
		if after, _ := os.ReadFile(filepath.Join(module, ".terraform.lock.hcl")); string(after) != lock || !killed && string(inRoot) != lock {
			t.Errorf("killed %t: the module has\n%s\nand the run had\n%s", killed, after, inRoot)
		}
	}
}
