// Package linktest checks the links between Markdown pages.
package linktest

import (
	"cmp"
	"fmt"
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

// Check fails the test unless every relative link in the Markdown pages below root leads to a file below root, and to
// an existing heading if it names one.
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
		text, err := fs.ReadFile(files, page)
		for _, m := range link.FindAllStringSubmatch(string(text), -1) {
			found++
			target := path.Join(path.Dir(page), cmp.Or(m[1], path.Base(page)))
			if err := Follow(files, target, m[2]); err != nil {
				t.Errorf("%s: %v", page, err)
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Errorf("%d links below %s, error %v", found, root, err)
	}
}

// Follow returns an error unless the target exists and has the heading, which may be empty or in the form of an anchor.
func Follow(files fs.FS, target, heading string) error {
	if _, err := fs.Stat(files, target); err != nil || heading == "" {
		return err
	}
	text, err := fs.ReadFile(files, target)
	if err == nil && !strings.Contains(anchors(string(text)), "#-"+anchors(heading)+"\n") {
		return fmt.Errorf("%s has no heading %s", target, heading)
	}
	return err
}

func anchors(page string) string {
	return strings.ReplaceAll(notInTitle.ReplaceAllString(strings.ToLower(page), ""), " ", "-")
}
