package folder

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/text/shell"
)

// listed is a file that the configuration lists at some line.
type listed struct{ where, path string }

const includeAdvice = ": name the files or folders that it reads with --include PATH, or confirm that the upload has them all with --include %s"

// checkUnknown refuses a root that may look anywhere for files, and would take their absence as an answer.
func (t *tree) checkUnknown() error {
	const problem = "%s looks for files at a path that is not known before the run, and would take a file that is not uploaded as missing"
	if len(t.included) > 0 {
		return nil
	}
	examined := map[string]bool{}
	for _, read := range t.usage.Reads {
		if read.Path != "" || examined[read.Glob] {
			continue
		}
		examined[read.Glob] = true
		if t.repository == "" {
			return fmt.Errorf(problem+includeAdvice, read.Where, shell.Quote(t.root))
		}
		if file := t.firstLeftOut(t.repository, "**/"+read.Glob); file != "" {
			return fmt.Errorf(problem+", such as %s"+includeAdvice, read.Where, within(t.root, file), shell.Quote(t.root))
		}
	}
	return nil
}

// checkHanded refuses a root that passes a folder to a module from elsewhere, if the Job gets only a part of
// that folder. A mere . or .. is often no path, so it only counts among the incomplete folders.
func (t *tree) checkHanded() error {
	if len(t.included) > 0 {
		return nil
	}
	for _, handed := range t.usage.Handed {
		if handed == t.root || handed == filepath.Dir(t.root) && !slices.Contains(t.usage.Values, handed) {
			continue
		}
		dir, err := filepath.EvalSymlinks(handed)
		if err != nil {
			continue
		}
		file := t.firstLeftOut(dir, "**")
		if file != "" {
			return fmt.Errorf("the root passes %s to a module from elsewhere, which would take a file that is not uploaded as missing, such as %s"+includeAdvice,
				within(t.root, handed), within(t.root, file), shell.Quote(t.root))
		}
	}
	return nil
}

// checkUntracked refuses a root that lists a file around it which nothing else has brought into the upload.
func (t *tree) checkUntracked() error {
	missing := slices.DeleteFunc(t.untracked, func(file listed) bool { return t.has(file.path) })
	if len(missing) == 0 {
		return nil
	}
	first := missing[0]
	return fmt.Errorf("%s reads %s, but from a folder around the root only the files that git tracks are uploaded (%d would be missing): "+
		"add --include %s, or include a folder that has them, or keep the root from reading them, as with the excludes of an archive_file",
		first.where, within(t.root, first.path), len(missing), shell.Quote(first.path))
}

// incomplete returns the directories that the configuration names as a whole, and of which the Job gets only a part.
func (t *tree) incomplete() []string {
	dirs := slices.Clone(t.usage.Handed)
	if t.repository == "" {
		dirs = append(dirs, t.omitted...)
	}
	slices.Sort(dirs)
	return slices.DeleteFunc(slices.Compact(dirs), func(dir string) bool {
		dir, err := filepath.EvalSymlinks(dir)
		return err != nil || t.firstLeftOut(dir, "**") == ""
	})
}

// firstLeftOut returns a file below dir that the Job does not get and whose absolute path matches a pattern,
// or "". The folders of tools and states do not count.
func (t *tree) firstLeftOut(dir, pattern string) (found string) {
	patterns := alternatives(pattern)
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error { // the shell cannot read what fails here either
		switch {
		case err != nil || path == dir || !entry.IsDir() && t.has(path):
			return nil
		case entry.IsDir() && isOwn(path):
			return fs.SkipDir
		case entry.IsDir() || isOwn(path):
			return nil
		}
		info, err := os.Stat(path)
		if err != nil || !info.IsDir() && !info.Mode().IsRegular() || !matches(patterns, filepath.ToSlash(path)) {
			return nil
		}
		found = path
		return fs.SkipAll
	})
	return found
}

func (t *tree) has(path string) bool {
	_, taken := t.entries[path]
	return taken
}
