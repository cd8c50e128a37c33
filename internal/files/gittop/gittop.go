// Package gittop finds the top of the git repository around a folder, without starting git.
package gittop

import (
	"os"
	"path/filepath"
)

// Of returns the nearest folder at or above dir that has a .git, or "". dir is absolute.
//
// This is safer than letting git search. A commit cannot contain a .git, but it can contain a folder that git would
// take for a bare repository, with a config that names programs to run.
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
