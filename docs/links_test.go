package docs

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	link       = regexp.MustCompile(`\]\(([^):#]*)#?([^):]*)\)`)
	notInTitle = regexp.MustCompile(`[^a-z0-9#\n -]`)
)

// TestLinks wants every relative link to lead to a file, and to a heading if it names one.
func TestLinks(t *testing.T) {
	pages, _ := filepath.Glob("*.md")
	for _, page := range append(pages, "../README.md", "../CONTRIBUTING.md") {
		for _, m := range link.FindAllStringSubmatch(lines(t, page), -1) {
			target := filepath.Join(filepath.Dir(page), cmp.Or(m[1], filepath.Base(page)))
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if m[2] != "" && !strings.Contains(anchors(lines(t, target)), "#-"+m[2]+"\n") {
				t.Errorf("%s: %s has no heading %s", page, target, m[2])
			}
		}
	}
}

func anchors(page string) string {
	return strings.ReplaceAll(notInTitle.ReplaceAllString(strings.ToLower(page), ""), " ", "-")
}
