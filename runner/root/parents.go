package root

import (
	"io/fs"
	"path/filepath"
	"strings"
)

// Parents returns how many directory levels above dir the module refers to, by ../ in the strings
// of its configuration files. For example, it returns 2 for source = "../../modules/a". Wherever
// the module is copied, that many parent directories are needed too. A module that needs nothing
// outside of dir has 0.
//
// Parents searches all directories below dir except .terraform, .git and .captf, and follows no
// links. It takes the source of a module and ${path.module} as relative to the directory of the
// file, and any other string as relative to dir, where the runtime runs. An interpolation whose
// value is not known counts as one directory name or, at the start of a path, as dir. The result is
// at most the number of parents that dir has. References in the modules outside of dir are not
// followed.
//
// Deprecated: A count from strings misses paths that are computed. Make everything above dir
// reachable instead, and use [Installed] for the directories of the modules that a root calls.
func Parents(dir string) (int, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return 0, err
	}
	levels := 0
	err = filepath.WalkDir(abs, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != abs && skipped(d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular() && IsConfig(d.Name()):
			up, err := parentsOf(path, depth(abs, path))
			levels = max(levels, up)
			return err
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return min(levels, parentCount(abs)), nil
}

func parentCount(dir string) int {
	n := 0
	for parent := filepath.Dir(dir); parent != dir; parent = filepath.Dir(dir) {
		dir = parent
		n++
	}
	return n
}

func skipped(name string) bool {
	return name == ".terraform" || name == ".git" || name == ".captf"
}

// depth returns the number of directories between dir and a file below it.
func depth(dir, path string) int {
	rel, err := filepath.Rel(dir, path)
	if err != nil {
		return 0
	}
	return strings.Count(rel, string(filepath.Separator))
}

// parentsOf returns how many levels above dir a file refers to, as far as the file can be parsed.
func parentsOf(path string, depth int) (levels int, err error) {
	found, err := referencesOf(path)
	for _, r := range found {
		up := ups(r.path)
		if r.ofModule {
			up -= depth
		}
		levels = max(levels, up)
	}
	return levels, err
}
