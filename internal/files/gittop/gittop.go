// Package gittop finds the top of the git repository around a folder, without starting git.
package gittop

import (
	"os"
	"path/filepath"
)

// Of returns the nearest folder at or above dir that has a .git, or "". dir is absolute.
//
// No commit can have a file of that name. But it can have HEAD, objects and a config that names programs, and git would
// take their folder for a repository if it searched by itself.
func Of(dir string) string {
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}
