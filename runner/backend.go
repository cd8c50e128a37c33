package runner

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/ownbackend"
	"github.com/captf/captf-runner/runner/naming"
)

// readBackend returns what the flags and the environment say about the state. Until the root is read, the run's
// settings are what follows from that alone.
func readBackend(s *setup, o Options) (from backend.Sources, err error) {
	from = backend.Sources{
		Kind: o.Backend, OwnBackend: o.OwnBackend, Workspace: o.Workspace, Environ: s.host.Environ, PodNamespace: s.plain.process.Namespace(),
	}
	if o.Stack != "" {
		from.Stack, err = backend.NewStack(o.Stack, from.PodNamespace)
		if err != nil {
			return from, err
		}
		s.plain.stack = from.Stack
	}
	from.Given, err = backend.ReadGiven(o.BackendConfig, s.getenv("HOME"))
	if err != nil {
		return from, err
	}
	choice, err := backend.Choose(from)
	if err == nil {
		s.settings = choice.State
	}
	return from, err
}

// chooseState sets the state of the run, now that the root is read. Nothing changes it afterwards.
func chooseState(ctx context.Context, s *setup, o Options, from backend.Sources) error {
	from.Module = s.root.Module
	from.Dir = s.dir
	choice, err := backend.Choose(from)
	if err != nil {
		return err
	}
	byFlags := s.settings
	s.settings = choice.State
	if choice.Place != nil {
		s.own = &ownbackend.Run{Place: choice.Place, Settings: s.settings, Request: &s.request, Dir: s.dir, Steps: s.steps}
	}
	s.namedByRoot = s.settings.String() != byFlags.String()
	if s.namedByRoot {
		if err := awaitNetwork(ctx, s, o); err != nil {
			return err
		}
	}
	if choice.FormerNamespace != "" && !o.DryRun {
		if err := checkFormerNamespace(ctx, s, from, choice.FormerNamespace); err != nil {
			return err
		}
	}
	if !choice.OverridesSuffix {
		return nil
	}
	return ownbackend.OverrideSuffix(ctx, s.settings, from.Module.Backend.File, o.OwnBackend && !o.DryRun && o.Op != naming.Restore, s.dir, s.steps)
}

// checkRestorable refuses to restore a state that is not in the Secrets whose backup the run was given.
func (s *setup) checkRestorable() error {
	if s.own == nil || s.request.Op != naming.Restore {
		return nil
	}
	block := s.root.Module.Backend
	return failure.Usagef("root: %s declares backend %q, but a restore is for a state in Secrets: push the copy with the runtime", block.File, block.Type)
}

// confirmBackend follows init, before which not all settings of a backend are known. No other command may come first.
func (s *setup) confirmBackend(ctx context.Context) error {
	if s.recorder.Journal == nil && s.rescueDir != "" {
		s.useJournalFile(filepath.Join(s.rescueDir, s.settings.Fingerprint(s.dir.Configured(), s.steps.Getenv)+".journal"))
	}
	err := s.settings.Confirm(s.root.Module, s.dir)
	if errors.Is(err, backend.ErrNoWorkspace) {
		return s.explainNoWorkspace(ctx, err)
	}
	if err != nil {
		return err
	}
	return s.checkListedWorkspace(ctx)
}

func (s *setup) getenv(name string) string { return input.Getenv(s.host.Environ, name) }

// warnOfWithheld says which credentials of the backend the providers do not get.
func (s *setup) warnOfWithheld() {
	variables := s.settings.Withheld(s.getenv)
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
