package local

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/input"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/root"
)

// writeBack does to the module what the run in work did to its mirror. It can be killed and repeated.
// A module that is read-only, as in an image, only gets a warning.
func writeBack(work *workdir.Dir, log *slog.Logger) error {
	var m mirror
	note, err := os.ReadFile(mirrorNote(work))
	if err != nil && !workdir.Absent(err) {
		return failure.Workdir(err)
	}
	if json.Unmarshal(note, &m) != nil { // no runtime has run in this tree
		return nil
	}
	if there, _ := workdir.Exists(m.Module); !there {
		return nil
	}
	changed, removed, err := m.changes(work.Tree())
	carry := func(path string, failed error) {
		if !errors.Is(failed, fs.ErrPermission) && !errors.Is(failed, syscall.EROFS) {
			err = errors.Join(err, failed)
		} else if filepath.Base(path) != ".terraform.lock.hcl" {
			log.Warn("a file was changed only in the run's copy of the module, which the next run replaces", "file", path, "error", failed)
		}
	}
	for _, path := range changed {
		twin := filepath.Join(work.Tree(), path)
		if target, _ := os.Readlink(twin); slices.Contains(removed, target) { // the run has renamed a link
			carry(path, errors.Join(os.Remove(twin), os.Rename(target, path), os.Symlink(path, twin)))
			continue
		}
		m.makeWay(path, work)
		carry(path, m.bringBack(twin, path))
	}
	for _, path := range removed {
		carry(path, m.discard(path, work, log))
	}
	if err == nil {
		err = os.Remove(mirrorNote(work))
	}
	if err != nil {
		return failure.File(fmt.Errorf("the files that a run wrote are still in %s: %w", filepath.Join(work.Tree(), m.Module), err),
			"move them, or clear the way for the next run to do so", "make room, and the next run moves them")
	}
	m.prune(work.Tree())
	return nil
}

// changes returns the originals whose twins in tree are new or changed, and those whose twins are gone.
func (m mirror) changes(tree string) (changed, removed []string, err error) {
	missing := maps.Clone(m.Entries)
	for _, dir := range upwards(m.Module) {
		paths, err := m.list(tree, dir)
		if err != nil && !workdir.Absent(err) {
			return nil, nil, err
		}
		for _, path := range paths {
			delete(missing, path)
			twin := filepath.Join(tree, path)
			target, _ := os.Readlink(twin)
			if info, err := os.Lstat(twin); err == nil && target != path && stampOf(info) != m.Entries[path] && !input.IsOverriding(info.Name()) {
				changed = append(changed, path)
			}
		}
	}
	for path := range missing {
		if filepath.Dir(path) == m.Module && root.IsConfig(filepath.Base(path)) {
			return changed, nil, nil // not the run's doing: somebody is deleting the working directory
		}
	}
	return changed, slices.Sorted(maps.Keys(missing)), nil
}

// bringBack moves a twin to its original, and leaves a link, since the state may hold its absolute
// path. As between any two writers, the later one wins. A directory is merged into an existing one.
func (m mirror) bringBack(twin, original string) error {
	info, err := os.Lstat(twin)
	if err != nil {
		return err
	}
	if target, err := os.Readlink(twin); err == nil && target == original {
		return nil
	}
	to := original
	if real, err := filepath.EvalSymlinks(original); err == nil && info.Mode().Type() != fs.ModeSymlink {
		to = real
	}
	if now, err := os.Lstat(to); err == nil && !info.IsDir() && now.ModTime().After(m.Made) && now.ModTime().After(info.ModTime()) {
		return nil
	}
	if os.Rename(twin, to) == nil {
		return os.Symlink(original, twin)
	}
	if !info.IsDir() {
		return copyOver(twin, to, info) // to another file system
	}
	entries, err := os.ReadDir(twin)
	err = errors.Join(err, os.MkdirAll(to, info.Mode().Perm()))
	for _, entry := range entries {
		err = cmp.Or(err, m.bringBack(filepath.Join(twin, entry.Name()), filepath.Join(original, entry.Name())))
	}
	return err
}

// copyOver replaces a file or a link atomically.
func copyOver(from, to string, info fs.FileInfo) error {
	temporary := filepath.Join(filepath.Dir(to), ".captf-"+filepath.Base(to)+".tmp")
	defer os.Remove(temporary)
	target, err := os.Readlink(from)
	switch {
	case err == nil:
		err = os.Symlink(target, temporary)
	case !info.Mode().IsRegular():
		return nil
	default:
		var in *os.File
		if in, err = os.Open(from); err == nil {
			err = errors.Join(workdir.WriteCopy(temporary, in, info), in.Close())
		}
	}
	if err != nil {
		return err
	}
	return os.Rename(temporary, to)
}

// asideOf returns where the last version of a removed file or directory is kept.
func asideOf(original string, work *workdir.Dir) string {
	return filepath.Join(work.Path, "removed", original)
}

// makeWay moves a directory aside that the run has removed and made anew, as builds do. If that
// fails, the two are merged.
func (m mirror) makeWay(original string, work *workdir.Dir) {
	twin, errTwin := os.Lstat(filepath.Join(work.Tree(), original))
	old, errOld := os.Lstat(original)
	if _, linked := m.Entries[original]; linked && errTwin == nil && errOld == nil && twin.IsDir() && old.IsDir() && old.ModTime().Before(m.Made) {
		aside := asideOf(original, work)
		_ = errors.Join(os.RemoveAll(aside), os.MkdirAll(filepath.Dir(aside), 0o700), os.Rename(original, aside))
	}
}

// discard removes a file that the run has removed from the mirror, and that nobody has written since.
// The removal is inferred and not seen, so a copy stays in the working directory, and a directory stays where it is.
func (m mirror) discard(original string, work *workdir.Dir, log *slog.Logger) error {
	info, err := os.Lstat(original)
	if err != nil || info.ModTime().After(m.Made) {
		return nil
	}
	if info.IsDir() {
		log.Warn("the run removed its link to a folder, but the folder itself stays", "folder", original)
		return nil
	}
	aside := asideOf(original, work)
	if err := os.MkdirAll(filepath.Dir(aside), 0o700); err != nil {
		return err
	}
	if err := copyOver(original, aside, info); err != nil {
		return err
	}
	return os.Remove(original)
}

// prune removes the links above what the module refers to. Whoever follows links in the working
// directory would otherwise walk the whole machine.
func (m mirror) prune(tree string) {
	levels, _ := root.Parents(m.Module)
	beyond := upwards(m.Module)[levels+1:]
	for path := range m.Entries {
		if slices.Contains(beyond, filepath.Dir(path)) {
			_ = os.Remove(filepath.Join(tree, path))
		}
	}
}
