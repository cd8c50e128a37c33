package request

import (
	"path/filepath"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/result"
)

// origin says where a run came from: its --note, its command line and its git commit. The history shows these.
type origin struct {
	note        string
	command     string
	warning     string // for whoever reviews the plan
	provisional string // [Env.Provisional]
	checkout
}

// maxCommand is the size in bytes up to which a command line is stored on the Job. It leaves room for the other
// annotations.
const maxCommand = 32 << 10

// mark stores the origin in the Job's annotations. Whichever launcher records the Job's outcome copies it from there
// into the history.
func (o origin) mark(job *batchv1.Job) {
	job.Annotations[jobmark.Command] = o.command
	if len(o.command) > maxCommand {
		job.Annotations[jobmark.Command] = jobmark.LongCommand
	}
	if o.note != "" {
		job.Annotations[jobmark.Note] = o.note
	}
	if o.warning != "" {
		job.Annotations[jobmark.Warning] = o.warning
	}
	if o.provisional != "" {
		job.Annotations[jobmark.Provisional] = o.provisional
	}
	if o.commit != "" {
		job.Annotations[jobmark.Commit] = o.commit
	}
	if o.changed {
		job.Annotations[jobmark.LocalChanges] = "true"
	}
}

// cutNote returns as much of --note as the history keeps. Pipelines put a commit's message there, whose length
// must not stop a run.
func (e Env) cutNote(note string) string {
	note = strings.ToValidUTF8(note, "\uFFFD")
	if len(note) > history.MaxText {
		e.Say("--note is cut to %d bytes", history.MaxText)
	}
	return result.Cut(note, history.MaxText)
}

// locationOf returns the path of dir in its repository, which is the same in every clone, or else dir itself.
func locationOf(dir string) string {
	if gitSays(dir, "rev-parse", "--is-inside-work-tree") != "true" {
		return filepath.ToSlash(dir)
	}
	dir = realPath(dir)
	location, _ := filepath.Rel(gittop.Of(dir), dir) // both are absolute
	return filepath.ToSlash(location)
}

// checkout says from which git commit the folder of -f was uploaded.
type checkout struct {
	commit  string
	changed bool // the uploaded files differ from those of the commit
}

// checkoutOf asks git about the files that were uploaded for the root in dir. It returns no commit if git
// is missing or fails, or tracks nothing in dir: the repository may then be an unrelated one.
func checkoutOf(dir string, uploaded []string) checkout {
	failed := false
	git := func(args ...string) string {
		out, err := repo.Git(dir, args...)
		failed = failed || err != nil
		return strings.TrimSuffix(out, "\n")
	}
	if isTracked, _ := repo.Tracks(dir, dir); !isTracked {
		return checkout{}
	}
	top := gittop.Of(dir)
	paths := func(list string) (all []string) {
		for name := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == 0 }) {
			all = append(all, filepath.Join(top, name))
		}
		slices.Sort(all)
		return all
	}
	commit := git("rev-parse", "--verify", "HEAD")
	tracked := paths(git("ls-files", "-z", "--recurse-submodules"))
	edited := paths(git("diff", "-z", "--name-only", "--no-renames", "--diff-filter=d", "HEAD", "--"))
	deleted := paths(git("diff", "-z", "--name-only", "--no-renames", "--diff-filter=D", "HEAD", "--"))
	if failed {
		return checkout{}
	}
	differs := func(file string) bool {
		_, known := slices.BinarySearch(tracked, file)
		holds := func(path string) bool {
			return strings.HasPrefix(file+string(filepath.Separator), path+string(filepath.Separator))
		} // an edited path may be a submodule that contains file
		beside := func(path string) bool { return filepath.Dir(path) == filepath.Dir(file) }
		return !known || slices.ContainsFunc(edited, holds) || slices.ContainsFunc(deleted, beside)
	}
	return checkout{commit: commit, changed: slices.ContainsFunc(uploaded, differs)}
}
