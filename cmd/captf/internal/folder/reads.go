package folder

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/state/barestate"
	"github.com/captf/captf-runner/internal/text/shell"
)

// addReads adds the files that the configuration reads. It returns an error if the Job would miss one
// without noticing.
func (t *tree) addReads() error {
	for _, read := range t.usage.Reads {
		var err error
		switch {
		case read.Path == "":
		case read.Fixed:
			err = t.checkFixed(read)
		case read.Glob == "":
			err = t.addRead(read, read.Path)
		default:
			err = t.addListed(read)
		}
		if err != nil {
			return err
		}
	}
	for _, path := range t.usage.Values {
		if err := t.addNamed(path); err != nil {
			return err
		}
	}
	return nil
}

// checkFixed refuses a root module that looks for files of this machine by an absolute path, as with fileset or
// fileexists. In a Job that path leads to another place, and the files would be missed without an error. It allows:
//
//   - a path that does not exist on this machine, or an empty folder;
//   - a read that fails with an error if its file is missing;
//   - a single file outside the repository, which may be meant to be missing in a Job, as a kubeconfig is;
//   - a folder outside the repository and the home directory, if --include names the root module's folder, which
//     confirms that the image has the files.
func (t *tree) checkFixed(read usage.Read) error {
	path, err := filepath.EvalSymlinks(read.Path)
	// the path is meant for the image, or a missing file fails the run with an error
	if err != nil || !read.Silent {
		return nil
	}
	entries, _ := os.ReadDir(path)
	home, _ := os.UserHomeDir()
	near := subpath.Contains(cmp.Or(t.workTree, t.root), path)
	personal := near || filepath.Dir(home) != home && subpath.Contains(home, read.Path)
	switch {
	case read.Glob == "" && !near, read.Glob != "" && len(entries) == 0:
		return nil
	case personal:
		return fmt.Errorf("%s looks for %s, which is another place in the Job, even with --include: give that path relative to the root", read.Where, read.Path)
	case slices.Contains(t.included, t.root):
		return nil
	}
	return fmt.Errorf("%s looks for files in %s, which is another place in the Job: give that path relative to the root; "+
		"if the image has them, confirm that with --include %s", read.Where, read.Path, shell.Quote(t.root))
}

func (t *tree) addRead(read usage.Read, path string) error {
	info, err := os.Stat(path)
	if err != nil || info.IsDir() && read.Glob == "" {
		return nil // a module may write it
	}
	if err := t.checkLimit(path); err != nil {
		return err
	}
	excluded, err := t.excludes(path, info.IsDir())
	if err != nil {
		return err
	}
	if excluded && read.Silent {
		return fmt.Errorf("%s reads %s, which is left out as a state, as a saved plan or by a %s, so the Job would take it as missing: "+
			"add --include %s, or keep the root from reading it, as with the excludes of an archive_file",
			read.Where, within(t.root, path), ignoreFile, shell.Quote(path))
	}
	return t.addNamed(path)
}

// addListed adds the files that the pattern of a listing matches. In a parent directory of the root module it takes
// only those that git tracks, because untracked files are where people keep their secrets.
func (t *tree) addListed(read usage.Read) error {
	dir, err := t.follow(read.Path)
	if dir == "" {
		return err
	}
	patterns, excludes, before := usage.Alternatives(read.Glob), usage.Alternatives(read.Excludes...), len(t.above)
	around := dir != t.root && subpath.Contains(dir, t.root)
	depth := strings.Count(read.Glob, "/")
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		name := within(dir, path)
		// a configuration cannot depend on tools' folders or on states
		skipped := slices.Contains(toolFolders, entry.Name()) || strings.Contains(entry.Name(), barestate.File) ||
			usage.Matches(excludes, name)
		last := strings.Count(name, "/") >= depth && !strings.Contains(read.Glob, "**")
		info, unreadable := os.Stat(path)
		switch {
		case entry.IsDir() && (skipped || last):
			return fs.SkipDir
		case entry.IsDir() || skipped || unreadable != nil || !info.IsDir() && !info.Mode().IsRegular():
		case !usage.Matches(patterns, name) && (!info.IsDir() || last):
		case around && !t.tracked[path] && !subpath.Contains(t.root, path):
			t.untracked = append(t.untracked, listed{read.Where, path})
		default:
			return t.addRead(read, path)
		}
		return nil
	})
	if len(t.above) > before {
		t.above = append(t.above[:before], dir)
	}
	return err
}
