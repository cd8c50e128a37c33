package input

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// A root module may ask git about its repository, which the run's copy of the module may lack. Most scripts then go on
// with an empty answer.

var mayStartProgram = lazyregexp.New(`\bexternal\b|local-exec`)

func (r *Root) commands() []usage.Command {
	if !r.Mentions(mayStartProgram()) {
		return nil
	}
	return r.facts().Commands
}

// MayAskGit reports whether a program of the modules may ask git. Any external data source may, since its program need
// not be a script. Call it after [Root.InspectModules].
func (r *Root) MayAskGit() bool {
	return slices.ContainsFunc(r.commands(), func(c usage.Command) bool { return c.IsData || searchGit(c, r.dir.Root).mentionsGit })
}

// GitWatch finds the questions to git that get no answer in a run, and would get one in the user's own folder.
type GitWatch struct {
	// Suspects are the programs whose text has such a question. Those of data sources count only if the plan cannot be
	// watched, or does not run them.
	Suspects []usage.Command
	// IsBlind is true if git leaves no trace of a failed question, as when the image has no git.
	IsBlind bool

	root    *Root
	sources []usage.Command // the data sources that run outside the repository
	// isDisplaced is true if the run's copy is in the right repository, but at another path than the root itself.
	isDisplaced bool
}

// WatchGit returns nil if no program runs outside the repository that the user means. That is the one around the folder
// original, or with isUpload one on the user's machine. Call it after [Root.InspectModules].
func (r *Root) WatchGit(original string, isUpload bool) *GitWatch {
	original, _ = filepath.Abs(original) // the copy of the root has needed that too
	meant, _ := repositoryAround(original)
	if isUpload {
		meant = nil
	} else if meant == nil {
		return nil
	}
	if Getenv(r.Environ, "GIT_DIR") != "" {
		return nil
	}
	_, noGit := exec.LookPath("git")
	w := &GitWatch{root: r, IsBlind: noGit != nil || Getenv(r.Environ, envGitTrace) != ""}
	aroundRun, _ := repositoryAround(filepath.Dir(r.dir.Path))
	for _, c := range r.commands() {
		if !subpath.Contains(r.dir.Path, c.Dir) {
			continue
		}
		found, top := repositoryAround(c.Dir)
		has := func(isWanted func(gitCall) bool) bool {
			return slices.ContainsFunc(searchGit(c, r.dir.Root).calls, isWanted)
		}
		if os.SameFile(found, meant) && !subpath.Contains(r.dir.Path, top) && has(gitCall.isQuestionByFolder) {
			w.Suspects, w.isDisplaced, w.IsBlind = append(w.Suspects, c), true, true
		}
		isForeign := os.SameFile(found, aroundRun) && !os.SameFile(found, meant) // git would answer, but about that one
		if found != nil && !isForeign {
			continue
		}
		w.IsBlind = w.IsBlind || isForeign
		if c.IsData {
			w.sources = append(w.sources, c)
		}
		if has(gitCall.isQuestion) {
			w.Suspects = append(w.Suspects, c)
		}
	}
	if w.sources == nil && w.Suspects == nil {
		return nil
	}
	return w
}

// repositoryAround returns the .git that git finds from dir, or nil, and the folder that has it.
func repositoryAround(dir string) (git fs.FileInfo, top string) {
	if top = gittop.Of(dir); top != "" {
		git, _ = os.Stat(filepath.Join(top, ".git")) // a broken link is no repository
	}
	return git, top
}

// Trace returns the environment under which git reports what it is asked. Call check once the command has ended. It
// returns an error if a question had no answer, and no fallback.
func (w *GitWatch) Trace() (env []string, check func() error) {
	if w.IsBlind {
		return nil, func() error { return nil }
	}
	file := filepath.Join(w.root.dir.Data(), "git-trace")
	_ = os.Remove(file) // a killed run may have left it
	return []string{envGitTrace + "=" + file}, func() error {
		trace, _ := os.ReadFile(file) // there is none if git has not run
		_ = os.Remove(file)           // its arguments may be secret
		for _, command := range unanswered(trace, w.root.dir.Path) {
			var all gitCalls
			where := "a program of the plan"
			for _, c := range slices.Backward(w.sources) {
				calls := searchGit(c, w.root.dir.Root).calls.of(command)
				all = append(all, calls...)
				if len(calls) > 0 && !calls.mayFail() {
					where = c.Where
				}
			}
			if !all.mayFail() {
				return noAnswer(where, command)
			}
		}
		return nil
	}
}

// Refusal returns the error for a suspect that runs.
func (w *GitWatch) Refusal(suspect usage.Command) error {
	if w.isDisplaced {
		return failure.Usagef("%s asks git about a relative path, but the run works in a copy of the root at another path, so nothing was changed: "+
			"ask from the top of the repository, as in git -C \"$(git rev-parse --show-toplevel)\" log -- app, or give the value as a variable", suspect.Where)
	}
	return noAnswer(suspect.Where, "describe")
}

// noAnswer returns the refusal of a question to git at some place. The advice has the command as its example.
func noAnswer(where, command string) error {
	return failure.Usagef("%s asks git, but the run's copy of the root is not in its repository, so nothing was changed: "+
		"give the value as a variable, or run the root from git; if no answer is needed, say so in that command, as in $(git %s || true)", where, command)
}
