package ignore

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// Git is the judge: random rules must leave the files that it would add.
func TestLikeGit(t *testing.T) {
	files := map[string]string{}
	for _, dir := range []string{"", "a/", "a/a/", "a/b/", "b/", "b/a.tf/"} {
		files["[odd]/"+dir+"x"], files["[odd]/"+dir+"b.tf"] = "", ""
	}
	top := filepath.Join(filetest.Tree(t, files), "[odd]")
	git := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), "git", args...)
		cmd.Dir, cmd.Env = top, []string{"GIT_CONFIG_NOSYSTEM=1"}
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("git %s: %v", args, err)
		}
		return string(out)
	}
	git("init", "--quiet")
	random, file := rand.New(rand.NewPCG(1, 2)), filepath.Join(t.TempDir(), "rules")
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	for range 300 {
		var text string
		for range 1 + random.IntN(3) {
			var names []string
			for range 1 + random.IntN(3) {
				names = append(names, pick("a", "b", "x", "*", "**", "*.tf", "?", "[ab]", "[!a]"))
			}
			text += pick("", "", "!", "#") + pick("", "/") + strings.Join(names, "/") + pick("", "", "/") + pick("\n", "\r\n")
		}
		filetest.Put(t, file, text)
		rules, err := Rules{}.With(top, text)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		var got []string
		_ = fs.WalkDir(os.DirFS(top), ".", func(name string, d fs.DirEntry, _ error) error {
			switch excluded := name == ".git" || name != "." && rules.Match(top+"/"+name, d.IsDir()); {
			case d.IsDir() && excluded:
				return fs.SkipDir
			case !d.IsDir() && !excluded:
				got = append(got, name)
			}
			return nil
		})
		slices.Sort(got)
		if want := strings.Fields(git("ls-files", "--others", "--exclude-from", file)); !slices.Equal(got, want) {
			t.Fatalf("%q leaves %q, and for git %q", text, got, want)
		}
	}
}

func TestBadPattern(t *testing.T) {
	if _, err := (Rules{}).With("/", "fine\n[a"); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("error = %v", err)
	}
}
