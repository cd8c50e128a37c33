package rescue

import (
	"context"
	"errors"
	"os"

	"github.com/cenkalti/backoff/v4"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// saveOrSetAside rescues a state, and returns how and where it was saved. If another run has written the stored state
// meanwhile, it puts this state where no later run looks for one to push. A push would undo the other run's work, and
// the runtime would not refuse it if its serial is higher.
func (s *Saver) saveOrSetAside(ctx context.Context, o step.Outcome, state tfstate.File) (saved result.Saved, where string) {
	if o.Overtaken() {
		s.removeErrored()
		saved, where = s.store(ctx, state)
	} else {
		s.rescuing = o
		saved, where = s.saveSomewhere(ctx, state)
		if saved == result.SavedRescued && !o.Overtaken() { // the API server may have come back only after the last push
			_ = s.checkOvertaken(ctx, state)
		}
		s.rescuing = step.Outcome{}
	}
	if o.Overtaken() && saved == result.SavedLost {
		_ = os.Remove(where) // the next run would push it
		where = s.keepAside(state)
	}
	return saved, where
}

// checkOvertaken returns an error unless the state being rescued may be pushed. It checks only a command whose relay
// requests have failed, which may have missed what other runs did meanwhile. If another run has written the state, it
// also replaces the command's failure with one that says so.
func (s *Saver) checkOvertaken(ctx context.Context, state tfstate.File) error {
	o := s.rescuing
	if o.RelayErr == nil {
		return nil
	}
	asking, cancel := timeout.AfterStep(ctx, s.steps.Stop)
	defer cancel()
	switch err := o.Relay.CheckUnchanged(asking); {
	case err == nil:
		return nil
	case !errors.Is(err, backend.ErrOvertaken):
		return pushError(err.Error())
	}
	switch stored := s.pull(ctx); {
	case stored == nil:
		return errors.New("the stored state has changed, and cannot be read")
	case tfstate.SameContent(stored, state.Bytes): // only the answer to an earlier push was lost
		return nil
	}
	*o.Failure = *o.AsOvertaken()
	s.removeErrored()
	return backoff.Permanent(backend.ErrOvertaken)
}

func (s *Saver) keepAside(state tfstate.File) (where string) {
	parent := s.dir.Path
	if s.dir.Temporary { // a temporary working directory is deleted when the run ends
		parent = os.TempDir()
	}
	dir, err := os.MkdirTemp(parent, "captf-overtaken-")
	if err == nil {
		where, err = workdir.WriteState(dir, state)
	}
	if err != nil {
		s.steps.Console.Error("rescue: the state is lost", "error", err)
	}
	return where
}
