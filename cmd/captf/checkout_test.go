//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

// checkout is a folder with the clone of a pull request in it, and a person who plans that.
type checkout struct {
	*testing.T
	program
	dir, namespace string
}

// newCheckout commits the files to the repository "clone", after a script has run there. notes.txt lies beside it.
func newCheckout(t *testing.T, files map[string]string, script string) checkout {
	t.Parallel()
	dir, err := filepath.EvalSymlinks(filetest.Tree(t, map[string]string{"notes.txt": `secret = "hunter2"`}))
	if err != nil {
		t.Fatal(err)
	}
	c := checkout{t, admin(t), dir, kubetest.Shared(t).Namespace(t)}
	for name, text := range files {
		filetest.Put(t, filepath.Join(dir, "clone", name), text)
	}
	c.sh("cd clone; git init -q; " + script + "\ngit add .; git commit -qm change")
	return c
}

func (c checkout) sh(script string) string {
	c.Helper()
	cmd := exec.Command("sh", "-ec", `git() { command git -c user.name=a -c user.email=a@example.com -c protocol.file.allow=always "$@"; }; `+script)
	cmd.Dir, cmd.Env = c.dir, []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.Fatalf("%v\n%s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// plan makes a dry run in a folder below c.dir.
func (c checkout) plan(folder string, flags ...string) ended {
	c.Helper()
	c.program.dir = filepath.Join(c.dir, folder)
	return c.run(c.T, append([]string{"launch", "plan", "prod", "--dry-run", "--image", "module", "-n", c.namespace}, flags...)...)
}

func TestCommittedFilesAreNoRepository(t *testing.T) {
	// The folder of the root gets the files of a repository, whose config has a filter. The index is stale, so that git
	// would run the filter to compare main.tf.
	c := newCheckout(t, map[string]string{"infra/main.tf": "", "infra/.gitattributes": "main.tf filter=marks"}, `cd infra
		git init -q --template=; git add .; git commit -qm inner
		git config core.worktree .; git config filter.marks.clean "touch '$PWD/../../ran'; cat"
		mv .git/* .; rmdir .git; cd ..`)
	c.sh("touch -t 200001010000 clone/infra/main.tf")
	commit := c.sh("git -C clone rev-parse HEAD")
	c.plan("clone", "-f", "infra").want(t, 0, commit)
	c.plan("clone/infra", "-f", ".").want(t, 0, commit)
	c.sh("rm -rf clone/.git") // as in the archive of a commit
	c.plan("clone", "-f", "infra").want(t, 0)
	c.sh("mkdir clone/infra/.git")
	c.plan("clone", "-f", "infra").want(t, 0)
	c.sh("test ! -e ran")

	c.sh("rmdir clone/infra/.git; git -C clone/infra diff HEAD --; test -e ran") // git by itself does run it
}

func TestWorktreesAndSubmodulesHaveTheirCommit(t *testing.T) {
	c := newCheckout(t, map[string]string{"infra/main.tf": `locals { a = try(file("../../shared.txt"), "") }`}, "")
	c.sh(`git -C clone worktree add -q ../tree; git init -q super; cd super; git submodule -q add ../clone sub; touch shared.txt`)
	commit := c.sh("git -C clone rev-parse HEAD")
	c.plan("tree", "-f", "infra").want(t, 0, commit, `"value":"infra"`)
	c.plan("super", "-f", "sub/infra").want(t, 0, commit, `also gets ["../../shared.txt"]`)
	c.sh("echo 'stacks: {prod: {file: infra, include: ../shared.txt}}' >super/sub/captf.yaml")
	c.plan("super/sub").want(t, 0, commit)
}

func TestOnlyATypedIncludeReachesOutside(t *testing.T) {
	c := newCheckout(t, map[string]string{
		"infra/main.tf": `locals { a = [file("../../notes.txt"), fileset(data.a.b.dir, "*")] }`,
		"captf.yaml":    "stacks: {prod: {file: infra, include: build}}", ".gitignore": "build", "build/app": "",
	}, "")
	c.plan("clone").want(t, 2, "../../notes.txt, which is outside of", "--include "+c.dir+"/notes.txt")
	c.plan("clone", "--include", "../notes.txt").want(t, 0, `also gets ["../../notes.txt" "../build"]`,
		`{"name":"include","value":"build","supplied":true}`, `{"name":"include","value":"../notes.txt"}`)

	c.sh("rm -rf clone/.git")
	c.plan("clone").want(t, 2, "outside of "+c.dir+"/clone")
	c.plan("clone", "--stack-file=none", "-f", "infra", "--include", "build").want(t, 0, "../../notes.txt")
}

func TestCommittedLinkRedirectsNoTypedPath(t *testing.T) {
	c := newCheckout(t, map[string]string{"infra/main.tf": "", "prod.tfvars": "", "../other/main.tf": ""},
		"ln -s ../notes.txt out; ln -s ../other folder; ln -s .git/config login; ln -s prod.tfvars in")
	for _, flag := range []string{"--include", "--var-file", "--cli-config", "--job-patch", "--backend-config"} {
		c.plan("clone", "-f", "infra", flag, "out").want(t, 2, flag+" out: the link", "if you mean "+c.dir+"/notes.txt")
	}
	c.plan("clone", "-f", "infra", "--cli-config", "login").want(t, 2, "leads out")
	c.plan("clone", "-f", "infra", "--var-file", "folder/../notes.txt").want(t, 2, "leads out")
	c.plan("clone", "-f", "folder").want(t, 2, "leads out")

	c.plan("clone", "-f", "infra", "--dry-run=false", "--plan-json", "folder/main.tf").want(t, 2, "leads out")
	c.sh("test -e other/main.tf")

	c.sh("ln -s ../notes.txt clone/own; ln -s clone alias")
	c.plan("alias", "-f", "infra", "--var-file", "in", "--var-file", "own", "--var-file", "../notes.txt").want(t, 0)
}
