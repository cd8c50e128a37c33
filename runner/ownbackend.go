package runner

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/input"
	"github.com/captf/captf-runner/runner/internal/locking"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// ownBackend is the part of a run whose root keeps the state in a backend of its own, while all else
// stays in the object's Secrets.
type ownBackend struct {
	*setup
	place   *backend.Settings // of those Secrets
	cluster *kubernetes.Backend
}

func (s *setup) parseBackend(kind string, config []string) (*backend.Settings, error) {
	return backend.Parse(kind, config, func(name string) string { return input.Getenv(s.host.Environ, name) })
}

// readBackend reads the settings as far as they do not depend on the root.
func readBackend(s *setup, o Options) (err error) {
	config := o.BackendConfig
	if o.OwnBackend {
		config, _ = backend.Split(config)
	}
	if s.settings, err = s.parseBackend(o.Backend, config); err == nil && o.OwnBackend && s.settings.Values["secret_suffix"] == "" {
		return failure.Usagef("--own-backend needs the object's Secrets: name them with --backend-config secret_suffix=SUFFIX")
	}
	return err
}

// declareBackend chooses the backend, now that the root is known, and is then [backend.Settings.Declare].
func declareBackend(ctx context.Context, s *setup, o Options) (added bool, err error) {
	block := s.root.Module.Backend
	switch _, others := backend.Split(o.BackendConfig); {
	case !o.OwnBackend:
	case block == nil || block.Type == "kubernetes":
		s.settings, err = s.parseBackend(o.Backend, o.BackendConfig)
	case o.Op == naming.Restore:
		err = failure.Usagef("root: %s declares backend %q, but a restore is for a state in Secrets: push the copy with the runtime", block.File, block.Type)
	default:
		s.own = &ownBackend{setup: s, place: s.settings}
		s.settings, err = s.parseBackend(block.Type, others)
	}
	if err != nil {
		return false, err
	}
	overrides := s.settings.Overrides(block, s.dir.Root)
	if added, err = s.settings.Declare(s.root.Module, s.dir); err == nil && overrides {
		err = overrideSuffix(ctx, s, o, block.File)
	}
	return added, err
}

// overrideSuffix says that the run does not use the state that the root names. If that root is a
// user's own, it probably has one there, so the run is refused until the object has a state too.
func overrideSuffix(ctx context.Context, s *setup, o Options, file string) error {
	what := fmt.Sprintf("%s sets secret_suffix, but this run uses the %s", file, s.settings)
	if o.OwnBackend && !o.DryRun && o.Op != naming.Restore {
		cluster, err := kubernetes.Open(s.settings, s.dir.Root)
		if err != nil {
			return failure.Usagef("root: %s: remove the settings from the backend block: %w", what, err)
		}
		place, err := s.readPlace(ctx, cluster)
		if err != nil {
			return err
		}
		if !place.Inhabited {
			return failure.Usagef("root: %s, which has nothing: bring the state in with captf state push, or remove secret_suffix to start with an empty one", what)
		}
	}
	s.steps.Console.Warn(what + ": remove secret_suffix from the backend block")
	return nil
}

func (s *setup) readPlace(ctx context.Context, cluster *kubernetes.Backend) (kubernetes.Place, error) {
	ctx, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
	defer cancel()
	place, err := cluster.Place(ctx)
	return place, s.clusterFailure(err)
}

func (s *setup) clusterFailure(err error) error {
	switch reason := failure.ReasonOf(err); {
	case err == nil:
		return nil
	case s.steps.Stop.Cause() != nil:
		return failure.Interrupted(s.steps.Stop, step.Init, "the step was interrupted")
	case reason != "":
		return err
	}
	return failure.New(result.ReasonBackend, step.Init, err)
}

// realStaleLock returns the ID that was handed down, unless that is the ID of a [locking.Proxy].
func (s *setup) realStaleLock() string {
	if s.own != nil {
		return ""
	}
	return s.staleLock
}

// around returns the phases from init to the release of a stale lock, and what ends the run.
func (b *ownBackend) around(init phase, locks *locking.Tracker) (phases []phase, leave func(context.Context)) {
	proxy := locking.NewProxy(b.cluster, b.staleLock, locks)
	return []phase{b.checkVacant, proxy.Enter, init, b.confirmBackend, b.point, proxy.ForceUnlock}, proxy.Leave
}

// checkVacant comes before the Lease is taken over: that of a state in Secrets may be what protects it.
func (b *ownBackend) checkVacant(ctx context.Context) error {
	place, err := b.readPlace(ctx, b.cluster)
	if err != nil {
		return err
	}
	return b.cluster.CheckOwn(place, b.settings.Kind, "")
}

// point records where the state is before anything writes it, unless the object has another one. It
// follows init, before which not all settings are known. A plan, or a command that only reads, binds the
// object to nothing.
func (b *ownBackend) point(ctx context.Context) error {
	place, err := b.readPlace(ctx, b.cluster)
	if err != nil {
		return err
	}
	kind, location := b.settings.Kind, b.fingerprint()
	if err := b.cluster.CheckOwn(place, kind, location); err != nil || b.request.Op == naming.Plan || b.request.Op == naming.Exec && !b.request.Exec.Edits {
		return err
	}
	ctx, cancel := timeout.BeforeStep(ctx, b.steps.Stop)
	defer cancel()
	return b.clusterFailure(b.cluster.Point(ctx, place, kind, location))
}
