package folder

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/root"
)

// warnings says where the upload differs from what git tracks.
func (t *tree) warnings() (all []string) {
	if t.workTree == "" {
		return nil
	}
	if t.tooLarge && t.usage.Programs {
		all = append(all, fmt.Sprintf("only the root and what it refers to are uploaded, because the repository has more than %d MiB when compressed: "+
			"if a program that the root runs needs other files, name them with --include PATH", maxRepository>>20))
	}
	untracked := slices.DeleteFunc(t.files(), t.isExpected)
	if len(untracked) > 0 {
		all = append(all, "the upload has files that git does not track: "+t.firstNames(untracked)+"; a "+ignoreFile+" leaves files out")
	}
	var missing []string
	for path := range t.tracked {
		if isMissing(path) {
			missing = append(missing, path)
		}
	}
	if len(missing) > 0 {
		all = append(all, "the upload lacks what git tracks but is not checked out: "+t.firstNames(missing))
	}
	return all
}

// isExpected reports whether a file may be uploaded without a warning: git tracks it, the user has included it, or it
// is a lock file.
func (t *tree) isExpected(path string) bool {
	return t.tracked[path] || t.isExempt(path) || filepath.Base(path) == root.LockFile
}

// isMissing reports whether a tracked path is not on the disk, or is the empty folder of a submodule.
func isMissing(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.IsDir() {
		return errors.Is(err, fs.ErrNotExist)
	}
	entries, err := os.ReadDir(path)
	return err == nil && len(entries) == 0
}

// firstNames returns up to ten of the paths as text. It prefers those with the fewest directories, so that a large
// subfolder does not hide a .env.
func (t *tree) firstNames(paths []string) string {
	const most = 10
	names := t.relative(paths)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(strings.Count(a, "/"), strings.Count(b, "/")) })
	if len(names) <= most {
		return fmt.Sprintf("%q", names)
	}
	return fmt.Sprintf("%q and %d more", names[:most], len(names)-most)
}
