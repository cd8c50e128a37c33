// Package repo knows the git repository around a folder of this machine.
//
// The repository's files may be a stranger's pull request, and this machine has the login for the cluster. So this
// package is the only one in captf that starts git, and it says which files a checkout may have uploaded.
package repo

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/gittop"
)

// redirecting has the variables that would make git use another repository than the one that [gittop.Of] has found.
var redirecting = []string{"GIT_DIR", "GIT_COMMON_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"}

// Git returns the output of a git command, which it runs at the top of the repository around dir. Paths in the
// arguments are taken literally, not as patterns.
func Git(dir string, args ...string) (string, error) {
	top := gittop.Of(dir)
	if top == "" {
		return "", errors.New("not in a git repository")
	}
	// Not --git-dir, with which git would skip its check of the repository's owner.
	safe := []string{"-C", top, "--no-optional-locks", "--literal-pathspecs", "-c", "safe.bareRepository=explicit", "-c", "core.fsmonitor=false"}
	cmd := exec.Command("git", append(safe, args...)...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(redirecting, name)
	})
	cmd.Env = append(cmd.Env,
		"GIT_CEILING_DIRECTORIES="+filepath.Dir(top), // if the .git is broken, git must not search above it
		"GIT_NO_LAZY_FETCH=1",                        // a partial clone would ask its remote for an unknown commit
	)
	out, err := cmd.Output()
	return string(out), err
}

// Tracks reports whether git tracks an absolute path, or anything below it, in the repository around dir.
func Tracks(dir, path string) (bool, error) {
	relative, _ := filepath.Rel(gittop.Of(dir), path) // without a repository, Git fails
	names, err := Git(dir, "ls-files", "--", relative)
	return names != "", err
}

// superproject returns the top of the repository that has the one at top as a submodule, or "". It does not ask
// rev-parse, which would start git in the folder above top.
func superproject(top string) string {
	outer := gittop.Of(filepath.Dir(top))
	if outer == "" || outer == top {
		return ""
	}
	relative, _ := filepath.Rel(outer, top) // both are absolute
	listed, _ := Git(outer, "ls-files", "--stage", "-z", "--", relative)
	const submoduleMode = "160000 "
	if strings.HasPrefix(listed, submoduleMode) && strings.HasSuffix(listed, "\t"+filepath.ToSlash(relative)+"\x00") {
		return outer
	}
	return ""
}
