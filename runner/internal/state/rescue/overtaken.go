package rescue

import (
	"context"
	"os"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/result"
)

// setAside stores the state of a run that another one has overtaken, where no run looks for one to push. Its serial may
// be the higher one, so a runtime would not refuse it.
func (s *Saver) setAside(ctx context.Context, state tfstate.File) (result.Saved, string) {
	s.removeErrored()
	saved, where := s.store(ctx, state)
	if saved != result.SavedLost {
		return saved, where
	}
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
	return saved, where
}
