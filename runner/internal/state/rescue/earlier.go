package rescue

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
)

// PushEarlier pushes the states that earlier runs could not save, before this run builds on an older one. It leaves a
// file where it is if the file is incomplete, or if the backend refuses it because it has a newer or a different state.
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

// pushFile pushes the file with an unsaved state of an earlier run, and then removes the file. An incomplete file, or
// one that the backend refuses, stays and causes only a warning. An error means that the run must not go on.
func (s *Saver) pushFile(ctx context.Context, path string) error {
	if err := s.checkBackend(path); err != nil {
		return err
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return failure.Workdir(err)
	}
	if pushed, err := s.pushLeft(ctx, data, result.SavedLost, path); !pushed {
		return err
	}
	if err := os.Remove(path); err != nil {
		return failure.Workdir(err)
	}
	_ = os.Remove(workdir.BackendNote(path))
	_ = os.Remove(workdir.WorkspaceNote(path))
	return nil
}

// CanLoad reports whether [Saver.PushRescued] would find a state in this place.
func (s *Saver) CanLoad(where string) bool { return s.destinationOf(where) != nil }

func (s *Saver) destinationOf(where string) *Destination {
	for _, d := range s.Destinations {
		if strings.HasPrefix(where, d.Prefix) {
			return &d
		}
	}
	return nil
}

// PushRescued does for a state in one of the destinations what [Saver.PushEarlier] does for a file.
func (s *Saver) PushRescued(ctx context.Context, where string) (pushed bool, err error) {
	d := s.destinationOf(where)
	if d == nil {
		return false, failure.New(result.ReasonRecovery, step.Recover,
			fmt.Errorf("an earlier run has left its state in %s: give this run the same --rescue-dir, or restore that state", where))
	}
	data, remove, err := d.Load(ctx, where)
	if workdir.Absent(err) {
		s.steps.Console.Warn("the state that an earlier run could not save is no longer there", "where", where)
		return false, nil
	}
	if err != nil {
		return false, failure.New(result.ReasonRecovery, step.Recover, fmt.Errorf("the state that an earlier run has left in %s: %w", where, err))
	}
	if pushed, err = s.pushLeft(ctx, data, d.Saved, where); pushed {
		remove()
	}
	return pushed, err
}

// Push saves a state that the runner has made, and can make again.
func (s *Saver) Push(ctx context.Context, state tfstate.File) error {
	switch err := s.pushWhenFree(ctx, state); {
	case err == nil, failure.ReasonOf(err) != "":
		return err
	case s.steps.Stop.Cause() != nil:
		return failure.Interrupted(s.steps.Stop, step.StatePush, "the step was interrupted")
	default:
		return failure.New(result.ReasonBackend, step.StatePush, fmt.Errorf("%w: nothing is lost; try again", err))
	}
}

func (s *Saver) pushLeft(ctx context.Context, data []byte, saved result.Saved, path string) (pushed bool, err error) {
	state, ok := tfstate.Parse(data)
	if !ok {
		s.steps.Console.Warn("the state that an earlier run could not save is incomplete, and lost: "+
			"check the file for what that run created, then remove it", "file", path)
		return false, nil
	}
	state = state.WithLineage()
	switch err := s.pushWhenFree(ctx, state); {
	case err == nil:
		s.steps.Console.Info("pushed the state that an earlier run could not save", "file", path)
		return true, nil
	case errors.Is(err, errRefused):
		s.steps.Console.Warn("the backend rejected the state that an earlier run could not save: the file is left as it is", "file", path, "error", err)
		return false, nil
	case s.steps.Stop.Cause() != nil:
		return false, failure.Interrupted(s.steps.Stop, step.StatePush, "the step was interrupted")
	default:
		return false, s.stillUnsaved(saved, path, state, err)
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

// checkBackend returns an error if the unsaved state in the given file belongs to another backend or workspace than the
// one that init has configured. If the configured backend is empty, it would accept the foreign state as its first.
func (s *Saver) checkBackend(kept string) error {
	noted, now := backend.Configured(workdir.BackendNote(kept)), backend.Configured(s.dir.Configured())
	workspace, _ := os.ReadFile(workdir.WorkspaceNote(kept))
	sameWorkspace := len(workspace) == 0 || string(workspace) == s.dir.Workspace()
	if noted.Kind == "" || now.Kind == "" || noted.Kind == now.Kind && maps.Equal(noted.Values, now.Values) && sameWorkspace {
		return nil
	}
	return failure.Usagef("workdir: %s is a state that a run with other backend settings could not save: "+
		"repeat that run in this --workdir, and use another one for this run", kept)
}

// stillUnsaved returns the failure of a run that could not push the state of an earlier one. The
// result still says where that state is and, if that is the reason, who holds the lock.
func (s *Saver) stillUnsaved(saved result.Saved, path string, state tfstate.File, err error) *failure.Error {
	f := failure.New(result.ReasonStateWrite, step.StatePush, err)
	switch {
	case failure.DiskFull(err):
		f.Reason = result.ReasonDisk
	case failure.ReasonOf(err) == result.ReasonLocked:
		errors.As(err, &f)
	}
	kept := refusedState(state, saved, path, err.Error())
	hint := whereabouts(saved, path, kept.TooLarge, s.steps.Hints)
	if errors.Is(err, errUnreadable) {
		hint = "run again with the runtime that wrote " + path + ", or check it for what that run created, then move it out of " + filepath.Dir(path)
	}
	f.Err = fmt.Errorf("the state that an earlier run could not save cannot be pushed now either: %w; %s", f.Err, hint)
	s.steps.Report.State(kept)
	return f
}
