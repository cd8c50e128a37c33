package input

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// CheckGit returns an error if a module asks git about the repository around the folder original, and the run's copy of
// that folder lies outside it. Call it after [Root.InspectModules].
func (r *Root) CheckGit(original string) error {
	original, _ = filepath.Abs(original) // the copy of the root has needed that too
	meant := repositoryAround(original)
	if meant == nil || os.SameFile(meant, repositoryAround(r.dir.Root)) || Getenv(r.Environ, "GIT_DIR") != "" {
		return nil
	}
	dirs := r.moduleDirs()
	for _, call := range slices.Sorted(maps.Keys(dirs)) {
		if where := root.AsksGit(dirs[call]); where != "" {
			name, _ := filepath.Rel(r.dir.Root, filepath.Join(dirs[call], where)) // both are absolute
			return failure.Usagef("%s asks git, but the run's copy of the root is not in its repository: %s", name, root.GitAdvice)
		}
	}
	return nil
}

// repositoryAround returns the .git that git finds from dir, or nil.
func repositoryAround(dir string) fs.FileInfo {
	for _, above := range home.Upwards(dir) {
		if info, err := os.Stat(filepath.Join(above, ".git")); err == nil {
			return info
		}
	}
	return nil
}
