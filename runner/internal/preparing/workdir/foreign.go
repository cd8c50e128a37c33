package workdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// checkOwned returns an error if no run has used the directory before, and it contains something that a run would
// delete. That may be the user's files. It writes nothing, so the next attempt is refused too.
func (d *Dir) checkOwned() error {
	atRisk, unread := d.deletable()
	// Look for the lock file last, because a run that starts at the same time creates it before anything else.
	if used, _ := Exists(filepath.Join(d.Path, runningFile)); used {
		return nil
	}
	if unread != nil {
		return failure.Workdir(unread)
	}
	if len(atRisk) == 0 {
		return nil
	}
	return failure.Usagef("the run would delete %s, which no run has made: name an empty folder with --workdir, or mount your files elsewhere than on %s",
		strings.Join(atRisk, ", "), d.Path)
}

// deletable returns the existing paths in the directory that [Dir.Reset] or a later step would delete.
func (d *Dir) deletable() (found []string, err error) {
	paths, err := List(d.Path, runflag.CalledPrefix, "")
	if err != nil {
		return nil, err
	}
	paths = append(paths, d.Tree(), d.GitLogin(), d.Variables(), d.Selected(), d.Offered(),
		d.scratch(), d.Removed(), d.Plan(), planjson.Beside(d.Plan()), d.Restore(), d.CLIConfig(), d.BackendFile())
	for _, path := range paths {
		_, err := os.Lstat(path)
		if Absent(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		found = append(found, path)
	}
	return found, nil
}

// Is reports whether path is the working directory, also by way of a link or a second mount.
func (d *Dir) Is(path string) bool { return sameFile(d.Path, path) }

// InTree reports whether path is [Dir.Tree] or lies in it, also by way of a link or a second mount.
func (d *Dir) InTree(path string) bool {
	absolute, _ := filepath.Abs(path)
	way := home.Upwards(absolute)
	if resolved, err := filepath.EvalSymlinks(absolute); err == nil {
		way = append(way, home.Upwards(resolved)...)
	}
	return slices.ContainsFunc(way, func(dir string) bool { return dir == d.Tree() || sameFile(dir, d.Tree()) })
}

func sameFile(a, b string) bool {
	one, _ := os.Stat(a)
	other, _ := os.Stat(b)
	return os.SameFile(one, other)
}
