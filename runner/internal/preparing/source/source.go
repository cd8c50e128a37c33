// Package source puts the root module of a Job into the working directory. It comes from a configuration that a
// launcher has generated, a directory, an archive, or git.
package source

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/tarball"
	"github.com/captf/captf-runner/runner/internal/preparing/checkout"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/preparing/worktree"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
)

// Source says where the root comes from. Most fields are the options of the same name.
type Source struct {
	Root, Config, Module string
	Environ              []string // the runner's environment
	Retries              int      // how often a fetch from git is retried
	Dir                  *workdir.Dir
	Steps                *step.Runner

	copied *worktree.Copied   // nil unless the root is a folder
	git    *checkout.Checkout // nil unless this run has fetched the root
}

// Fetched describes a root from git. It is empty for any other.
type Fetched struct {
	Commit string
	Login  []string // the environment with which the runtime fetches the root's modules
}

// Fill puts the root into the working directory, which is empty. Call [Source.Close] when the run ends.
func (s *Source) Fill(ctx context.Context) (Fetched, error) {
	if !gitsource.Is(s.Root) && len(checkout.ReadLogin(s.Environ).Secrets()) > 0 {
		s.Steps.Console.Warn("the login for git is not used, because the root is not from git")
	}
	if s.Root == "" {
		return Fetched{}, s.Dir.CopyConfig(s.Config)
	}
	if workdir.CheckConfig(s.Config) == nil {
		return Fetched{}, failure.Usagef("--root %s and --config %s both have a root: leave one out", s.Root, s.Config)
	}
	if gitsource.Is(s.Root) {
		return s.fetch(ctx)
	}
	archive, sub, packed := runflag.CutArchive(s.Root)
	if packed {
		return Fetched{}, s.unpack(archive, cmp.Or(sub, "."))
	}
	return Fetched{}, s.copy()
}

// Close removes the login for git.
func (s *Source) Close() {
	if !gitsource.Is(s.Root) {
		return
	}
	if err := os.RemoveAll(s.Dir.GitLogin()); err != nil {
		s.Steps.Console.Warn("the login for git could not be removed", "error", err)
	}
}

func (s *Source) copy() error {
	from, err := filepath.Abs(s.Root)
	if err != nil {
		return err
	}
	if err := s.checkRoot(from); err != nil {
		return err
	}
	s.copied, err = worktree.Copy(from, s.Dir.Tree())
	s.Dir.Root = s.copied.Dir()
	return err
}

func (s *Source) unpack(archive, sub string) error {
	if !filepath.IsLocal(sub) {
		return failure.Usagef("--root %s: %s is not inside the archive", s.Root, sub)
	}
	err := tarball.Unpack(archive, s.Dir.Tree())
	switch {
	case failure.DiskFull(err):
		return failure.Workdir(err)
	case err != nil:
		return failure.Usagef("--root: %w", err)
	}
	return s.enter(sub)
}

func (s *Source) fetch(ctx context.Context) (Fetched, error) {
	from, err := gitsource.Parse(s.Root)
	if err != nil {
		return Fetched{}, err
	}
	env, err := s.LogIn()
	if err != nil {
		return Fetched{}, err
	}
	s.git = &checkout.Checkout{
		Source: from, Dir: s.Dir, Steps: s.Steps, Environ: s.Environ, Login: env, Retries: s.Retries, Limit: checkout.DefaultLimit,
	}
	commit, err := s.git.Run(ctx)
	if err != nil {
		return Fetched{}, err
	}
	digest, _ := checkout.Digest(s.Dir.Tree(), from.Dir, from.Remote) // without one, every commit counts as a change
	s.Steps.Report.Commit(commit, digest)
	s.Steps.Console.Info("fetched the root", "remote", from.Remote, "commit", commit)
	return Fetched{Commit: commit, Login: env}, s.enter(from.Dir)
}

// FetchHistory is [checkout.Checkout.FetchHistory]. It does nothing unless this run has fetched the root module.
func (s *Source) FetchHistory(ctx context.Context) error {
	if s.git == nil {
		return nil
	}
	return s.git.FetchHistory(ctx)
}

// LogIn writes the files with git's credentials, and returns the environment variables that make git use them. It
// returns nil if the root module is not from git.
func (s *Source) LogIn() ([]string, error) {
	from, err := gitsource.Parse(s.Root)
	if err != nil {
		return nil, nil // the root is not from git
	}
	login := checkout.ReadLogin(s.Environ)
	s.Steps.Console.Secrets.Add(login.Secrets()...)
	return login.Write(s.Dir.GitLogin(), from)
}

// enter makes a directory of the filled tree the root.
func (s *Source) enter(sub string) error {
	s.Dir.Root = filepath.Join(s.Dir.Tree(), sub)
	if err := s.checkRoot(s.Dir.Root); err != nil {
		return err
	}
	// Remove an errored.tfstate from a manual run. If it stayed and a step failed, it would be pushed over the true
	// state.
	_ = os.Remove(s.Dir.Errored())
	return nil
}

func (s *Source) checkRoot(dir string) error {
	const hint = "name the directory of a root module"
	err := workdir.CheckConfig(dir)
	switch {
	case errors.Is(err, workdir.ErrNoConfig):
		return failure.Usagef("--root %s %w: %s", s.Root, err, hint)
	case err != nil:
		return failure.Usagef("--root %s: %w: %s", s.Root, err, failure.OrMoreFiles(err, hint))
	}
	return nil
}

// Origin returns the directory with the user's own files of the root module: the folder of --root, or the unpacked
// archive or checkout. It returns "" without --root.
func (s *Source) Origin() string {
	_, _, packed := runflag.CutArchive(s.Root)
	if packed || gitsource.Is(s.Root) {
		return s.Dir.Root
	}
	return s.Root
}
