package local

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/root"
)

// mirror is the record of the tree in which a run works instead of the module. The runtime needs a
// backend block in its root, and one that a killed run left in the module itself would send the bare
// runtime to a server that is gone.
//
// The tree repeats the module's whole path, so that names and every ../ mean the same. The module's
// top-level files are copies. Everything else is a link, through which writes reach the original.
type mirror struct {
	Module  string
	Made    time.Time
	Entries map[string]stamp // by the path of the original; zero for a link
}

// stamp changes when a file does.
type stamp struct {
	Size, Time int64
	Mode       fs.FileMode
}

func stampOf(info fs.FileInfo) stamp {
	return stamp{info.Size(), info.ModTime().UnixNano(), info.Mode()}
}

// mirrorNote returns the file of the record. It exists from when the tree is complete until its
// changes are written back, by this run or, after a kill, by the next.
func mirrorNote(work *workdir.Dir) string { return filepath.Join(work.Tree(), Folder) }

// Mirror makes the root of work a mirror of the module.
func Mirror(module string, work *workdir.Dir) error {
	module, err := filepath.EvalSymlinks(module) // as the kernel does before it follows a ..
	if err != nil {
		return failure.Module(err)
	}
	m := mirror{Module: module, Made: time.Now(), Entries: map[string]stamp{}}
	work.Root = filepath.Join(work.Tree(), module)
	if err := os.MkdirAll(work.Root, 0o700); err != nil {
		return failure.Workdir(err)
	}
	for _, dir := range upwards(module) {
		paths, err := m.list("", dir)
		if err != nil && (dir == module || !errors.Is(err, fs.ErrPermission)) {
			return failure.Module(err)
		}
		for _, path := range paths {
			if err := m.add(path, filepath.Join(work.Tree(), path)); err != nil {
				return err
			}
		}
	}
	note, _ := json.Marshal(m) // cannot fail for strings and numbers
	if err := os.WriteFile(mirrorNote(work), note, 0o600); err != nil {
		return failure.Workdir(err)
	}
	return nil
}

// list returns the paths of the originals for what is in dir below tree, except for the way to the
// module and what belongs to a runtime, to this runner or to git.
func (m mirror) list(tree, dir string) (paths []string, err error) {
	entries, err := os.ReadDir(filepath.Join(tree, dir))
	way := upwards(m.Module)
	for _, entry := range entries {
		name, path := entry.Name(), filepath.Join(dir, entry.Name())
		switch {
		case slices.Contains([]string{Folder, ".git", workdir.ErroredState}, name), slices.Contains(way, path):
		case dir == m.Module && (name == ".terraform" || name == root.OverrideName || strings.HasPrefix(strings.TrimPrefix(name, "."), localState)):
		default:
			paths = append(paths, path)
		}
	}
	return paths, err
}

func (m mirror) add(original, twin string) error {
	m.Entries[original] = stamp{}
	if filepath.Dir(original) == m.Module {
		err := workdir.CopyOrLink(original, twin, failure.Module)
		if info, missing := os.Lstat(twin); missing == nil {
			if info.Mode().IsRegular() {
				m.Entries[original] = stampOf(info)
			}
			return err
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a broken link stays one
			return err
		}
	}
	if err := os.Symlink(original, twin); err != nil {
		return failure.Workdir(err)
	}
	return nil
}
