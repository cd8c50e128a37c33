package folder

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/text/shell"
)

// limit says which files of this machine may be uploaded. The root module may be a stranger's pull request, and its
// plan would show whatever it reads.
type limit struct {
	top   string   // the folder that stands for the repository, or "" if there is none
	typed []string // what a person has named: the paths of Options.Include, and a root that lies outside top
}

// limitKey has everything that the result of [repo.Limit] depends on, so that root modules can share a cached result.
type limitKey struct {
	top, stackDir string
	isInStackDir  bool
}

func (c *Cache) limitOf(root string, o Options) (l limit) {
	key := limitKey{gittop.Of(root), o.StackDir, subpath.Contains(o.StackDir, root)}
	l.top, _ = c.limits.get(key, func() (string, error) { return repo.Limit(root, o.StackDir), nil })
	if !subpath.Contains(l.top, root) {
		l.typed = append(l.typed, root)
	}
	for _, path := range o.Include {
		path, err := filepath.Abs(path)
		if err == nil {
			path, err = filepath.EvalSymlinks(path)
		}
		if err == nil { // the error is reported later, when the path is included
			l.typed = append(l.typed, path)
		}
	}
	return l
}

// holds reports whether a path without links is among the repository's files. Without a repository, every path is.
func (l limit) holds(path string) bool { return l.top == "" || repo.Holds(l.top, path) }

func (l limit) allows(path string) bool {
	return l.holds(path) || slices.ContainsFunc(l.typed, func(named string) bool { return repo.Holds(named, path) })
}

// checkLimit refuses a path that leads to a file or a folder which may not be uploaded.
func (t *tree) checkLimit(path string) error {
	if t.limit.top == "" {
		return nil
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil || t.limit.allows(target) {
		return err
	}
	place := "outside of " + t.limit.top
	if subpath.Contains(t.limit.top, target) {
		place = "a part of .git"
	}
	what := within(t.root, target) + ", which is " + place
	include := "if the Job may have it, give --include " + shell.Quote(target) + " on the command line"
	for _, link := range slices.Sorted(maps.Keys(t.entries)) {
		if t.entries[link].target == target {
			return fmt.Errorf("the link %s leads to %s: name the link, or a folder around it such as .venv, in a %s; or, %s", within(t.root, link), what, ignoreFile, include)
		}
	}
	return fmt.Errorf("the root refers to %s: %s", what, include)
}
