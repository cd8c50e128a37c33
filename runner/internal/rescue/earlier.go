package rescue

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/tfstate"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/result"
)

// PushEarlier pushes the states that earlier runs could not save, before anything is built on an
// older one. It leaves a state where it is if the backend refuses it, because it has a newer or a
// different one, or if the file is incomplete.
func (s *Saver) PushEarlier(ctx context.Context) error {
	for _, path := range s.Earlier {
		if err := s.pushFile(ctx, path); err != nil {
			return err
		}
		if s.Handled != nil {
			s.Handled(path)
		}
	}
	return nil
}

// pushFile handles one of these states. An error means that it still has to be pushed.
func (s *Saver) pushFile(ctx context.Context, path string) error {
	if err := s.checkBackend(path); err != nil {
		return err
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return failure.Workdir(err)
	}
	state, ok := tfstate.Parse(data)
	if !ok {
		s.steps.Console.Warn("the state that an earlier run could not save is incomplete, and lost: "+
			"check the file for what that run created, then remove it", "file", path)
		return nil
	}
	state = state.WithLineage()
	switch err := s.pushWhenFree(ctx, state); {
	case err == nil:
		s.steps.Console.Info("pushed the state that an earlier run could not save", "file", path)
		if err := os.Remove(path); err != nil {
			return failure.Workdir(err)
		}
		_ = os.Remove(workdir.BackendNote(path))
		return nil
	case errors.Is(err, errRefused):
		s.steps.Console.Warn("the backend rejected the state that an earlier run could not save: the file is left as it is", "file", path, "error", err)
		return nil
	case s.steps.Stop.Cause() != nil:
		return failure.Interrupted(s.steps.Stop, step.StatePush, "the step was interrupted")
	default:
		return s.stillUnsaved(path, state, err)
	}
}

// pushWhenFree waits for the lock before pushing, because a push that fails says less about the
// holder.
func (s *Saver) pushWhenFree(ctx context.Context, state tfstate.File) error {
	if err := s.locks.Wait(ctx, step.StatePush); err != nil {
		return err
	}
	return s.push(ctx, state)
}

// checkBackend returns an error if a kept state belongs to another backend than the one that init has
// configured, where it could pass for a first state.
func (s *Saver) checkBackend(kept string) error {
	noted, now := backend.Configured(workdir.BackendNote(kept)), backend.Configured(s.dir.Configured())
	if noted.Kind == "" || now.Kind == "" || noted.Kind == now.Kind && maps.Equal(noted.Values, now.Values) {
		return nil
	}
	return failure.Usagef("workdir: %s is a state that a run with other backend settings could not save: "+
		"repeat that run in this --workdir, and use another one for this run", kept)
}

// stillUnsaved returns the failure of a run that could not push the state of an earlier one. The
// result still says where that state is and, if that is the reason, who holds the lock.
func (s *Saver) stillUnsaved(path string, state tfstate.File, err error) *failure.Error {
	f := failure.New(result.ReasonStateWrite, step.StatePush, err)
	switch {
	case failure.DiskFull(err):
		f.Reason = result.ReasonDisk
	case failure.ReasonOf(err) == result.ReasonLocked:
		errors.As(err, &f)
	}
	hint := whereabouts(result.SavedLost, path, false, s.steps.Hints)
	if errors.Is(err, errUnreadable) {
		hint = "run again with the runtime that wrote " + path + ", or check it for what that run created, then move it out of " + filepath.Dir(path)
	}
	f.Err = fmt.Errorf("the state that an earlier run could not save cannot be pushed now either: %w; %s", f.Err, hint)
	s.steps.Report.State(located(state, result.SavedLost, path))
	return f
}
