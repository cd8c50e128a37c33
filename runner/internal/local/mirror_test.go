package local

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/filetest"
	"github.com/captf/captf-runner/runner/internal/workdir"
)

// Each row is what a run does in the mirror, and a check in the module after the write-back. $M is
// the module, and $R is where its removed files are kept.
func TestMirror(t *testing.T) {
	for name, row := range map[string]struct{ run, check string }{
		"reads":                  {`cat .terraform.lock.hcl dir/file ../common ../../other/terraform.tfstate; test ${PWD##*/} = vpc`, `test "$(cat file)" = old`},
		"sees nothing of others": {`test ! -e terraform.tfstate -a ! -e .terraform -a ! -e ../.captf`, `test -e terraform.tfstate`},
		"works on a copy":        {`echo new > file; test $(cat $M/file) = old`, `test $(cat file) = new`},
		"writes":                 {`mkdir -p a/b ../c; touch a/b/f ../c/f dir/f; ln -s file link`, `test -f a/b/f -a -f ../c/f -a -f dir/f -a -L link -a ! -L a`},
		"writes an older file":   {`echo new > file; touch -t 200001010000 file`, `test $(cat file) = new`},
		"removes":                {`rm file ../common`, `test ! -e file -a ! -e ../common -a -f $R/file -a -f $R/../common`},
		"renames":                {`mv file moved; mv ../common ../moved`, `test ! -e file; cat moved ../moved`},
		"renames a folder":       {`mv dir moved`, `cat moved/file`},
		"makes a folder anew":    {`rm -r dir; mkdir dir; touch dir/new`, `test -f dir/new -a ! -e dir/file -a -f $R/dir/file`},
		"somebody edits":         {`echo run > file; rm ../common; echo own > $M/file; touch -t 210001010000 $M/file $M/../common`, `test $(cat file) = own -a -f ../common`},
		"somebody deletes":       {`rm $M/file`, `test ! -e file`},
		"the mirror is deleted":  {`rm main.tf file`, `test -f main.tf -a -f file`},
		"the runner's own files": {`touch captf_backend_override.tf.json '~0001-v.auto.tfvars' errored.tfstate`, `! ls | grep -e captf -e tfvars -e errored`},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{}
			for _, name := range strings.Fields("main.tf .terraform.lock.hcl terraform.tfstate .terraform/x file dir/file ../common ../.captf/x ../../other/terraform.tfstate") {
				files["live/vpc/"+name] = "old"
			}
			module, work := filepath.Join(filetest.Tree(t, files), "live/vpc"), workdir.At(t.TempDir())
			sh := func(dir, script string) {
				cmd := exec.CommandContext(t.Context(), "sh", "-exc", script)
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "M="+module, "R="+asideOf(module, work))
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
			}
			if err := Mirror(module, work); err != nil {
				t.Fatal(err)
			}
			sh(work.Root, row.run)
			if err := writeBack(work, slog.New(slog.DiscardHandler)); err != nil {
				t.Fatal(err)
			}
			sh(module, row.check)
		})
	}
}
