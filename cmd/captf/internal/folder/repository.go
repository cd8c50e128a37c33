package folder

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/subpath"
)

const (
	// maxRepository bounds the compressed files that are taken only because git tracks them. Each stack
	// keeps a copy of them in etcd.
	maxRepository = 1 << 20
	// maxRepositoryUnpacked is the size from which the files are not even compressed, because they cannot fit into
	// maxRepository.
	maxRepositoryUnpacked = 32 * maxRepository
)

// addRepository adds all files that git tracks in the root module's repository. If those are too large, it tries a
// smaller part: a parent directory that the root module passes to a module which is not on this machine, and which that
// module may pack into an archive.
func (t *tree) addRepository() error {
	if t.workTree == "" {
		return nil
	}
	fits, err := t.addTracked(t.workTree)
	if fits {
		t.repository = t.workTree
		return nil
	}
	t.tooLarge = true
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(t.usage.Handed))) {
		if err != nil || dir == t.root || !subpath.Contains(dir, t.root) || subpath.Contains(dir, t.workTree) {
			continue
		}
		if fits, err = t.addTracked(dir); fits {
			t.above = append(t.above, dir)
			break
		}
	}
	return err
}

// addTracked adds all that git tracks in dir, or nothing if that is too much.
func (t *tree) addTracked(dir string) (fits bool, err error) {
	more := &tree{entries: map[string]entry{}}
	for path := range t.tracked {
		info, err := os.Lstat(path)
		if err != nil || t.has(path) || !subpath.Contains(dir, path) { // a tracked file may have been deleted
			continue
		}
		excluded, err := t.excludes(path, false)
		if err != nil {
			return false, err
		}
		switch {
		case excluded:
		case info.Mode().IsRegular():
			more.entries[path] = entry{FileInfo: info}
		case info.Mode().Type() == fs.ModeSymlink:
			if target, err := filepath.EvalSymlinks(path); err == nil && subpath.Contains(dir, target) {
				more.entries[path] = entry{info, target}
			}
		}
	}
	if more.size() > maxRepositoryUnpacked || len(more.entries) > maxEntries {
		return false, nil
	}
	name := func(path string) string { return within(dir, path) }
	if _, err := more.archive(name, maxRepository); err != nil {
		return false, nil
	}
	maps.Copy(t.entries, more.entries)
	t.around = dir
	return true, nil
}

// index is what git tracks in a repository.
type index struct {
	top     string
	files   map[string]bool // the files and submodules
	folders map[string]bool // the folders above those
}

// indexAround returns the index of the repository in which dir is. It is zero if git is missing or tracks nothing in dir:
// the repository may then be an unrelated one, such as a home directory.
func (c *Cache) indexAround(dir string) index {
	top := gittop.Of(dir)
	known, err := c.indexes.get(top, func() (index, error) {
		files := map[string]bool{}
		// Only the second listing is sure to have a submodule that is not checked out.
		for _, mode := range []string{"--recurse-submodules", "--cached"} {
			names, err := repo.Git(dir, "ls-files", "-z", mode)
			if err != nil {
				return index{}, err
			}
			for name := range strings.FieldsFuncSeq(names, func(r rune) bool { return r == 0 }) {
				files[filepath.Join(top, name)] = true
			}
		}
		return index{top, files, foldersOf(files)}, nil
	})
	if err != nil || !known.folders[dir] && !known.files[dir] {
		return index{}
	}
	return known
}

// foldersOf returns every folder above one of the files.
func foldersOf(files map[string]bool) map[string]bool {
	folders := map[string]bool{}
	for file := range files {
		for dir := filepath.Dir(file); !folders[dir]; dir = filepath.Dir(dir) {
			folders[dir] = true
		}
	}
	return folders
}
