package ignore

import (
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	slug "github.com/hashicorp/go-slug"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// go-slug is the judge of every file that a rule matches. Exceptions come last, as people write them.
func TestLikeGoSlug(t *testing.T) {
	files := map[string]string{}
	for _, dir := range []string{"", "a/", "a/a/", "a/b/", "b/", "b/a.tf/"} {
		files["[odd]/"+dir+"x"], files["[odd]/"+dir+"b.tf"] = "", ""
	}
	outer := filetest.Tree(t, files)
	top := filepath.Join(outer, "[odd]")
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	for range 300 {
		var text string
		for _, sign := range []string{"", pick("", "#"), "!", "!"}[:1+random.IntN(4)] {
			var names []string
			for range 1 + random.IntN(2) {
				names = append(names, pick("a", "b", "x", "*", "*.tf", "?", "[ab]"))
			}
			text += sign + pick("", "/", "**/") + strings.Join(names, pick("/", "/**/")) + pick("", "", "/", "/**") + pick("\n", "\r\n")
		}
		filetest.Put(t, filepath.Join(top, ".terraformignore"), text)
		rules, err := Rules{}.With(top, text)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		packed, err := slug.Pack(top, io.Discard, true)
		if err != nil {
			t.Fatal(err)
		}
		for file := range files {
			path := outer + "/" + file
			_, matched := rules.last(strings.Split(path, "/"), false, 0)
			excluded, uploaded := rules.Match(path, false, top), slices.Contains(packed.Files, strings.TrimPrefix(file, "[odd]/"))
			if excluded == uploaded && (matched || !excluded) {
				t.Fatalf("%q: %s is excluded: %t, and go-slug uploads it: %t", text, file, excluded, uploaded)
			}
		}
	}
}

func TestDirectoryWithoutSlashAndCRLineEnds(t *testing.T) {
	rules, err := Rules{}.With("/r", "# keys\rsecrets\r*.pem\r")
	if err != nil || !rules.Match("/r/secrets/key", false, "/r") || !rules.Match("/r/a.pem", false, "/r") || rules.Match("/r/main.tf", false, "/r") {
		t.Errorf("rules = %v, error %v", rules, err)
	}
}

func TestBadPattern(t *testing.T) {
	if _, err := (Rules{}).With("/", "fine\n[a"); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("error = %v", err)
	}
}
