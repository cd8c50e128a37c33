package local

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"

	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/preparing/worktree"
	"github.com/captf/captf-runner/runner/lock"
)

// Workdirs are the working directories that a run has claimed. All processes of the runs that used
// them before are gone, so a lock that one of them requested is stale.
type Workdirs struct {
	Own *workdir.Dir
	all []*workdir.Dir // the directories that killed concurrent runs have left, followed by Own
}

// Claim claims the directory at path. If another run has that directory, it claims a temporary one next to it, and this
// run then waits for the state's lock like any other. It also takes over the temporary directories of killed runs, and
// writes their files back. Close the directories even after an error.
func (w *Workdirs) Claim(ctx context.Context, claimer workdir.Claimer, path string) (err error) {
	if w.Own, err = claimer.Claim(ctx, path); errors.Is(err, workdir.ErrInUse) {
		w.Own, err = workdir.ClaimBeside(path)
	}
	if err != nil {
		return err
	}
	w.all = []*workdir.Dir{w.Own}
	if claimer.DryRun {
		return nil
	}
	beside, err := workdir.Neighbours(path)
	if err != nil {
		return err
	}
	for _, path := range beside {
		dead, err := claimer.Claim(ctx, path)
		if errors.Is(err, workdir.ErrInUse) {
			continue // this run or another is using it
		}
		if err != nil {
			return err
		}
		claimer.Log.Warn("taking over from a run that was killed", "workdir", dead.Path)
		w.all = slices.Insert(w.all, len(w.all)-1, dead)
		if err := dead.KeepErrored(claimer.Log); err != nil {
			return err
		}
	}
	return w.WriteBack(true, claimer.Log)
}

// WriteBack copies the files that runs have written in these working directories back to the module. It is called
// before this run for killed runs, and again at the end of this run.
func (w *Workdirs) WriteBack(killed bool, log *slog.Logger) (err error) {
	for _, dir := range w.all {
		if failed := worktree.WriteBack(dir, killed, log); failed != nil {
			dir.Temporary, err = false, errors.Join(err, failed)
		}
	}
	return err
}

// Leftovers returns the stale lock, if there is one, and the states that earlier runs could not save.
func (w *Workdirs) Leftovers(ctx context.Context, s *Server) (stale *lock.Info, states []string, err error) {
	for _, dir := range w.all {
		holder, errLock := s.leftLock(ctx, dir)
		kept, errStates := dir.KeptStates()
		stale, states, err = cmp.Or(stale, holder), append(states, kept...), cmp.Or(err, errLock, errStates)
	}
	return stale, states, err
}

// Tidy marks the directories of killed runs for removal, once their leftovers are handled. A directory
// whose lock is still held stays, or the next run would not know which lock to release.
func (w *Workdirs) Tidy(ctx context.Context, s *Server, handled bool) {
	for _, dir := range w.all {
		if holder, err := s.leftLock(ctx, dir); holder != nil || err != nil {
			dir.Temporary = false
		} else if handled {
			_ = os.Remove(lockNote(dir))
			dir.Temporary = dir.Temporary || dir != w.Own
		}
	}
}

// Close releases the directories.
func (w *Workdirs) Close() {
	for _, dir := range w.all {
		dir.Close()
	}
}
