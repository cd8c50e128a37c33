package repo

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/subpath"
)

// Limit returns the folder whose files the checkout at dir may name, or "" if nothing limits it. That is the top of its
// repository, or of the superproject for a submodule. Without a repository it is stackDir, the folder of the stack
// file, which may be "". Both folders are absolute, and have no symbolic links.
func Limit(dir, stackDir string) string {
	top := gittop.Of(dir)
	if top == "" {
		return stackDir
	}
	if stackDir != top && subpath.Contains(top, stackDir) && subpath.Contains(stackDir, dir) {
		isRelated, err := Tracks(dir, stackDir)
		if err == nil && !isRelated { // such as a home directory whose dot files are in git
			return stackDir
		}
	}
	for outer := top; outer != ""; outer = superproject(top) {
		top = outer
	}
	return top
}

// Holds reports whether a path is dir or below it, and not in a .git there, which may hold a login. It follows no link.
func Holds(dir, path string) bool {
	if !subpath.Contains(dir, path) {
		return false
	}
	isGits := func(name string) bool { return strings.EqualFold(name, ".git") }
	return !slices.ContainsFunc(strings.Split(path[len(dir):], string(filepath.Separator)), isGits)
}

// CheckTyped refuses a path of the command line if a commit may have redirected it: it leads through a symbolic link of
// a checkout, to a place beyond that checkout's [Limit]. Whoever has typed the path has not named that place.
func CheckTyped(path, stackDir string) error {
	cwd, err := os.Getwd()
	if err != nil || filepath.IsAbs(path) {
		cwd = "" // without a current folder, no relative path can be read
	} else {
		cwd += string(filepath.Separator)
	}
	// In link/../a, the kernel follows the link, and filepath.Abs drops it. captf reads paths in both ways.
	for _, form := range []string{cwd + path, filepath.Clean(cwd + path)} {
		if err := checkLinks(form, stackDir); err != nil {
			return err
		}
	}
	return nil
}

func checkLinks(path, stackDir string) error {
	volume := filepath.VolumeName(path)
	dir := volume + string(filepath.Separator)
	for name := range strings.SplitSeq(filepath.ToSlash(path[len(volume):]), "/") {
		next := filepath.Join(dir, name)
		target, err := filepath.EvalSymlinks(next)
		if err != nil {
			return nil // whoever reads the path reports that
		}
		if target != next && leadsOut(next, target, stackDir) {
			return fmt.Errorf("the link %s leads out of the repository's files, and any commit can change it: if you mean %s, give that path", next, target)
		}
		dir = target
	}
	return nil
}

// leadsOut reports whether a link belongs to a checkout, and its target does not. A link that git is known not to track
// is the user's own.
func leadsOut(link, target, stackDir string) bool {
	dir := filepath.Dir(link)
	limit := Limit(dir, stackDir)
	if !Holds(limit, link) || Holds(limit, target) {
		return false
	}
	if !subpath.Contains(limit, gittop.Of(dir)) { // the checkout has no repository of its own
		return true
	}
	isTracked, err := Tracks(dir, link)
	return isTracked || err != nil
}
