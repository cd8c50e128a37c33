package runner

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/gitsource"
	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/internal/tarball"
	"github.com/captf/captf-runner/runner/internal/checkout"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/mirror"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/root"
)

// fill puts the root of a Job into the working directory.
func (o Options) fill(ctx context.Context, s *setup) error {
	dir := s.dir
	if !gitsource.Is(o.Root) && len(checkout.ReadLogin(s.host.Environ).Secrets()) > 0 {
		s.steps.Console.Warn("the login for git is not used, because the root is not from git")
	}
	if o.Root == "" {
		return dir.CopyConfig(o.Config)
	}
	if rendered, _ := root.HasConfig(o.Config); rendered {
		return failure.Usagef("--root %s and --config %s both have a root: leave one out", o.Root, o.Config)
	}
	if gitsource.Is(o.Root) {
		return o.fetch(ctx, s)
	}
	archive, sub, packed := runflag.CutArchive(o.Root)
	if !packed {
		source, err := filepath.Abs(o.Root)
		if err == nil {
			err = checkRoot(o.Root, source)
		}
		if err == nil {
			dir.Root, err = mirror.Copy(source, dir.Tree())
		}
		return err
	}
	if sub = cmp.Or(sub, "."); !filepath.IsLocal(sub) {
		return failure.Usagef("--root %s: %s is not inside the archive", o.Root, sub)
	}
	if err := tarball.Unpack(archive, dir.Tree()); failure.DiskFull(err) {
		return failure.Workdir(err)
	} else if err != nil {
		return failure.Usagef("--root: %w", err)
	}
	return o.enter(dir, sub)
}

// fetch fills the working directory from git. The runtime gets the same login, for the root's modules.
func (o Options) fetch(ctx context.Context, s *setup) error {
	source, err := gitsource.Parse(o.Root)
	if err != nil {
		return err
	}
	login, files := checkout.ReadLogin(s.host.Environ), s.dir.GitLogin()
	s.steps.Console.Secrets.Add(login.Secrets()...)
	s.onClose(func() {
		if err := os.RemoveAll(files); err != nil {
			s.steps.Console.Warn("the login for git could not be removed", "error", err)
		}
	})
	env, err := login.Write(files, source)
	if err != nil {
		return err
	}
	step := checkout.Checkout{
		Source: source, Dir: s.dir, Steps: s.steps, Environ: s.host.Environ, Login: env, Retries: o.InitRetries, Limit: checkout.DefaultLimit,
	}
	commit, err := step.Run(ctx)
	if err != nil {
		return err
	}
	s.request.Commit, s.host.Environ = commit, slices.Concat(s.host.Environ, env)
	s.steps.Report.Commit(commit)
	s.steps.Console.Info("fetched the root", "remote", source.Remote, "commit", commit)
	return o.enter(s.dir, source.Dir)
}

// enter makes a directory of the filled tree the root.
func (o Options) enter(dir *workdir.Dir, sub string) error {
	dir.Root = filepath.Join(dir.Tree(), sub)
	if err := checkRoot(o.Root, dir.Root); err != nil {
		return err
	}
	_ = os.Remove(dir.Errored()) // from a manual run: if a step failed, it would be pushed over the true state
	return nil
}

// checkRoot returns an error for a root without configuration, with which a runtime would destroy
// everything in the state.
func checkRoot(source, dir string) error {
	found, err := root.HasConfig(dir)
	if err != nil {
		return failure.Usagef("--root %s: %w: %s", source, err, failure.OrMoreFiles(err, "name the directory of a root module"))
	}
	if !found {
		return failure.Usagef("--root %s has no .tf, .tf.json, .tofu or .tofu.json file at its top level: name the directory of a root module", source)
	}
	return nil
}

// origin returns the directory in which the root of --root is as its author keeps it, or "".
func (o Options) origin(dir *workdir.Dir) string {
	if _, _, packed := runflag.CutArchive(o.Root); packed || gitsource.Is(o.Root) {
		return dir.Root
	}
	return o.Root
}

// lacksModule reports whether the image has no module and none was named, which suits a root that
// calls none.
func (o Options) lacksModule() bool {
	_, err := os.Stat(o.Module)
	return o.Module == DefaultModule && errors.Is(err, fs.ErrNotExist)
}

// needsModule reports whether the root in dir may call the module of the image.
func (o Options) needsModule(dir *workdir.Dir) bool {
	outline, err := root.ReadOutline(dir.Root)
	for _, source := range outline.Calls {
		if strings.HasPrefix(source, "../") {
			source = filepath.Join(dir.Root, source)
		}
		if strings.HasPrefix(source+"/", o.Module+"/") {
			return true
		}
	}
	return err != nil
}
