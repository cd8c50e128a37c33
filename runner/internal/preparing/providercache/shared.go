package providercache

import (
	"context"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
)

// Shared connects a [Cache] to a run. The zero value is for a run without a cache.
type Shared struct {
	cache *Cache
	steps *step.Runner
}

// Use lets init take providers from the cache at path, unless the path is empty. The argument mirrored is true if all
// providers come from the given mirror. Use then only warns that the cache is not used.
func Use(path, mirror string, mirrored bool, root *input.Root, dir *workdir.Dir, steps *step.Runner) (Shared, error) {
	if path == "" {
		return Shared{}, nil
	}
	if _, err := os.Stat(path + string(filepath.Separator)); err != nil {
		return Shared{}, failure.Usagef("--provider-cache: %w: name a directory that outlives the run", err)
	}
	if mirrored {
		steps.Console.Warn("--provider-cache is not used: every provider comes from the mirror", "providers", mirror)
		return Shared{}, nil
	}
	sources, err := root.PreferMirror(dir.Offered())
	if err != nil {
		return Shared{}, err
	}
	// The runtime looks in terraform.d/plugins only if the CLI configuration names no source of providers.
	if _, err := os.Stat(filepath.Join(dir.Root, "terraform.d", "plugins")); err == nil && sources == "" {
		return Shared{}, failure.Usagef("--provider-cache would hide the providers in the root's terraform.d/plugins: leave the flag out, or name that folder in --cli-config")
	}
	cache := Open(path, sources, dir)
	if err := cache.Offer(); err != nil {
		return Shared{}, failure.Workdir(err)
	}
	return Shared{cache: cache, steps: steps}, nil
}

// Keep adds the providers that init has downloaded to the cache. It only warns if the cache is full or read-only,
// because the run already has its providers.
func (s Shared) Keep(ctx context.Context) error {
	if s.cache == nil {
		return nil
	}
	ctx, cancel := s.steps.Stop.Context(ctx)
	defer cancel()
	kept, err := s.cache.Keep(ctx)
	if len(kept) > 0 {
		s.steps.Console.Info("added to the provider cache", "packages", kept)
	}
	if err != nil {
		s.steps.Console.Warn("not added to the provider cache, so the next run downloads it again", "error", err)
	}
	return nil
}

// Repair is called with the outcome of init. It removes damaged providers from the cache, and reports whether there
// were any, so that init must run again.
func (s Shared) Repair(out step.Outcome) (again bool, err error) {
	if s.cache == nil || s.steps.Stop.Cause() != nil {
		return false, nil
	}
	printed := ""
	if out.Failure != nil {
		printed = out.Failure.Tail
	}
	evicted, err := s.cache.Evict(printed)
	if err != nil {
		return false, failure.Workdir(err)
	}
	if len(evicted) > 0 {
		s.steps.Console.Warn("a provider in the cache is damaged: downloading it again", "packages", evicted)
	}
	return len(evicted) > 0, nil
}
