// Package linktest checks the links between Markdown pages.
package linktest

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	link       = regexp.MustCompile(`\]\(([^):#]*)#?([^):]*)\)`)
	notInTitle = regexp.MustCompile(`[^a-z0-9#\n -]`)
)

// Check wants every relative link of the pages below root to lead to a file below root, and to a
// heading if it names one.
func Check(t *testing.T, root string) {
	t.Helper()
	files, found := os.DirFS(root), 0
	err := fs.WalkDir(files, ".", func(page string, _ fs.DirEntry, err error) error {
		if page == ".tools" || page == "dist" || path.Base(page) == "testdata" {
			return fs.SkipDir
		}
		if path.Ext(page) != ".md" {
			return err
		}
		for _, m := range link.FindAllStringSubmatch(read(t, files, page), -1) {
			found++
			target := path.Join(path.Dir(page), cmp.Or(m[1], path.Base(page)))
			_, err := fs.Stat(files, target)
			if err != nil {
				t.Errorf("%s: %v", page, err)
			} else if m[2] != "" && !strings.Contains(anchors(read(t, files, target)), "#-"+m[2]+"\n") {
				t.Errorf("%s: %s has no heading %s", page, target, m[2])
			}
		}
		return nil
	})
	if err != nil || found == 0 {
		t.Errorf("%d links below %s, error %v", found, root, err)
	}
}

func read(t *testing.T, files fs.FS, page string) string {
	t.Helper()
	text, err := fs.ReadFile(files, page)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func anchors(page string) string {
	return strings.ReplaceAll(notInTitle.ReplaceAllString(strings.ToLower(page), ""), " ", "-")
}
