package worktree

import (
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner/root"
)

// Copied is a worktree whose changes stay in it.
type Copied struct{ worktree }

// Copy makes such a worktree of the module in tree.
func Copy(module, tree string) (*Copied, error) {
	c := &Copied{worktree{Tree: tree, detached: true}}
	return c, c.make(module)
}

// Dir returns the twin of the module.
func (c *Copied) Dir() string { return c.twin(c.Module) }

// Written returns the files that are new or changed, relative to the module. It leaves out the lock file, which init writes.
func (c *Copied) Written() (files []string) {
	changed, _, _ := c.changes()
	for _, path := range changed {
		file, _ := filepath.Rel(c.Module, path) // both are absolute
		if info, err := os.Lstat(c.twin(path)); err == nil && !info.IsDir() && file != root.LockFile {
			files = append(files, file)
		}
	}
	return files
}
