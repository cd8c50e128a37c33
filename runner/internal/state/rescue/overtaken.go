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

// saveOrSetAside puts the state of a run that another one has overtaken where no run looks for one to push. Its serial may
// be the higher one, so a runtime would not refuse it.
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

// checkOvertaken is for a command that was cut off from the API server, and so has not seen what other runs did. It returns an
// error unless the state may be pushed. If another run has written, it replaces the command's failure.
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
	if s.dir.Temporary { // it goes with the run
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
