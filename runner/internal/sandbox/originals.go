package sandbox

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// originalsOf returns the files and folders that a fresh tree was copied from.
func originalsOf(source string, dir *workdir.Dir) []string {
	top, _, _ := runflag.CutArchive(source)
	originals := []string{top}
	// The copy repeats the source folder's whole path. Anything beside that path which is not a symbolic link was
	// copied too, such as a neighbouring module.
	folder, _ := filepath.EvalSymlinks(top)
	if filepath.Join(dir.Tree(), folder) != dir.Root || folder == "" {
		return originals
	}
	way := home.Upwards(folder)
	for _, above := range way[1:] {
		entries, _ := os.ReadDir(filepath.Join(dir.Tree(), above))
		for _, entry := range entries {
			if path := filepath.Join(above, entry.Name()); entry.Type() != fs.ModeSymlink && !slices.Contains(way, path) {
				originals = append(originals, path)
			}
		}
	}
	return originals
}

// digestOf returns a hash of the files in originals, which changes when one is edited, added or deleted. Times do not
// count, so the same files in the folder of a later `captf debug` have the same digest.
func digestOf(originals []string, dir *workdir.Dir) string {
	hash := sha256.New()
	for _, top := range originals {
		top, _ = filepath.EvalSymlinks(top) // what cannot be read counts as missing
		_ = filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() && (dir.Is(path) || entry.Name() == ".git" || entry.Name() == ".terraform") {
				return fs.SkipDir
			}
			target, _ := os.Readlink(path)
			fmt.Fprintf(hash, "\x00%q %q", strings.TrimPrefix(path, top), target)
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				file, _ := os.Open(path)
				defer file.Close()
				_, _ = io.Copy(hash, file)
			}
			return nil
		})
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}
