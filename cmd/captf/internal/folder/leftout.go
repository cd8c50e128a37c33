package folder

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/text/shell"
)

// listed is a file that a listing such as fileset matches, with the file name and line of that listing.
type listed struct{ where, path string }

const includeAdvice = ": name the files or folders that it reads with --include PATH, or confirm that the upload has them all with --include %s"

// checkUnknown refuses a root module that looks for files at a path which is not known before the run, as with fileset
// or fileexists, if a matching file may be left out of the upload. The Job would take that file as missing, without an
// error. An --include within the repository turns the check off.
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

// checkHanded refuses a root module that passes a folder to a module which is not on this machine, if the Job gets only
// a part of that folder. The module might list the folder, and silently miss files. An argument that is just "." or
// ".." is often not meant as a path, so it is not refused, and only appears in [Upload.Omitted]. An --include within
// the repository turns the check off.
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

// checkUntracked refuses a root module that lists files in a parent directory, if one of them is not uploaded because
// git does not track it.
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

// firstLeftOut returns a file below dir that the Job does not get and whose absolute path matches the pattern, or "".
// States, saved plans and folders such as .git do not count.
func (t *tree) firstLeftOut(dir, pattern string) (found string) {
	patterns := usage.Alternatives(pattern)
	// errors are ignored: a run on this machine could not read those files either
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || path == dir || !entry.IsDir() && t.has(path):
			return nil
		case entry.IsDir() && isOwn(path):
			return fs.SkipDir
		case entry.IsDir() || isOwn(path):
			return nil
		}
		info, err := os.Stat(path)
		if err != nil || !info.IsDir() && !info.Mode().IsRegular() || !usage.Matches(patterns, filepath.ToSlash(path)) {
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
