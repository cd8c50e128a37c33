package runner

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/ownbackend"
	"github.com/captf/captf-runner/runner/naming"
)

func (s *setup) parseBackend(kind string, config []string) (*backend.Settings, error) {
	return backend.Parse(kind, config, func(name string) string { return input.Getenv(s.host.Environ, name) })
}

// readBackend reads the settings as far as they do not depend on the root.
func readBackend(s *setup, o Options) (err error) {
	config := o.BackendConfig
	if o.OwnBackend {
		config, _ = backend.Split(config)
	}
	s.settings, err = s.parseBackend(o.Backend, config)
	if err == nil && o.OwnBackend && s.settings.Values["secret_suffix"] == "" {
		return failure.Usagef("--own-backend needs the object's Secrets: name them with --backend-config secret_suffix=SUFFIX")
	}
	return err
}

// declareBackend chooses the backend, now that the root is known, and then calls [backend.Settings.Declare].
func declareBackend(ctx context.Context, s *setup, o Options) (added bool, err error) {
	block := s.root.Module.Backend
	err = s.chooseBackend(o)
	if err == nil && s.plain.stack != nil {
		err = s.plain.stack.CheckBlock(block, s.dir.Root)
	}
	if err == nil {
		err = s.settings.Select(o.Workspace, input.Getenv(s.host.Environ, "TF_WORKSPACE"), s.own != nil, s.dir)
	}
	if err != nil {
		return false, err
	}
	overrides := s.settings.Overrides(block, s.dir.Root)
	added, err = s.settings.Declare(s.root.Module, s.dir)
	if err == nil && overrides {
		err = ownbackend.OverrideSuffix(ctx, s.settings, block.File, o.OwnBackend && !o.DryRun && o.Op != naming.Restore, s.dir, s.steps)
	}
	return added, err
}

// chooseBackend reads the settings again for --own-backend, where they depend on the root's backend block.
func (s *setup) chooseBackend(o Options) (err error) {
	if !o.OwnBackend {
		return nil
	}
	block := s.root.Module.Backend
	if block == nil || block.Type == "kubernetes" {
		s.settings, err = s.parseBackend(o.Backend, o.BackendConfig)
		return err
	}
	if o.Op == naming.Restore {
		return failure.Usagef("root: %s declares backend %q, but a restore is for a state in Secrets: push the copy with the runtime", block.File, block.Type)
	}
	_, others := backend.Split(o.BackendConfig)
	place := s.settings
	s.settings, err = s.parseBackend(block.Type, others)
	s.settings.Inherit(s.host.Environ)
	s.own = &ownbackend.Run{Place: place, Settings: s.settings, Request: &s.request, Dir: s.dir, Steps: s.steps}
	return err
}

// warnOfWithheld says which credentials of the backend the providers do not get.
func (s *setup) warnOfWithheld() {
	variables := s.settings.Withheld(func(name string) string { return input.Getenv(s.host.Environ, name) })
	if len(variables) > 0 {
		s.steps.Console.Warn("only the backend gets the credentials of --backend-config, so a provider may work in another account: " +
			"if it is to use them too, set " + strings.Join(variables, ", "))
	}
}

// realStaleLock returns the ID that was handed down, unless that is the ID of a [locking.Proxy].
func (s *setup) realStaleLock() string {
	if s.own != nil {
		return ""
	}
	return s.staleLock
}
