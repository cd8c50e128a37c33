package runner

import (
	"context"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/providercache"
)

// offerProviders lets init take providers from --provider-cache. mirrored says that they all come from
// --providers.
func offerProviders(s *setup, o Options, mirrored bool) error {
	if o.ProviderCache == "" {
		return nil
	}
	if _, err := os.Stat(o.ProviderCache + string(filepath.Separator)); err != nil {
		return failure.Usagef("--provider-cache: %w: name a directory that outlives the run", err)
	}
	if mirrored {
		s.steps.Console.Warn("--provider-cache is not used: every provider comes from the mirror", "providers", o.Providers)
		return nil
	}
	sources, err := s.root.PreferMirror(s.dir.Offered())
	if err != nil {
		return err
	}
	// A runtime looks there only as long as its configuration names no source.
	if _, err := os.Stat(filepath.Join(s.dir.Root, "terraform.d", "plugins")); err == nil && sources == "" {
		return failure.Usagef("--provider-cache would hide the providers in the root's terraform.d/plugins: leave the flag out, or name that folder in --cli-config")
	}
	s.providers = providercache.Open(o.ProviderCache, sources, s.dir)
	if err := s.providers.Offer(); err != nil {
		return failure.Workdir(err)
	}
	return nil
}

// keepProviders follows init. The run has its providers, so it goes on if the cache is full or read-only.
func (s *setup) keepProviders(ctx context.Context) error {
	if s.providers == nil {
		return nil
	}
	ctx, cancel := s.steps.Stop.Context(ctx)
	defer cancel()
	kept, err := s.providers.Keep(ctx)
	if len(kept) > 0 {
		s.steps.Console.Info("added to the provider cache", "packages", kept)
	}
	if err != nil {
		s.steps.Console.Warn("not added to the provider cache, so the next run downloads it again", "error", err)
	}
	return nil
}
