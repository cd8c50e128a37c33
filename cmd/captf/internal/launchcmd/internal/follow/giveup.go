package follow

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// giveUp ends a command that cannot follow its Job any further, for example because the login has expired. The run
// itself has not failed by that. So if the run's outcome is known, giveUp reports it, and otherwise it says how to
// attach to the Job again.
func (f *follower) giveUp(ctx context.Context, cause error) error {
	if !f.knowsEnd() {
		looking, cancel := context.WithTimeout(ctx, successor.PassTimeout)
		defer cancel()
		// Ignore the error. It is most likely the same as the one that has made the command give up.
		runs, _ := f.launcher.Clients.Look(looking, f.id)
		f.noteEnd(runs)
	}
	if !f.knowsEnd() {
		f.report.Next = f.attachCommand()
		return Exit{Code: result.ExitRetry, Err: fmt.Errorf("job %s goes on without this command, and %s tells how it ends: %w", f.job, f.attachCommand(), cause)}
	}
	run := *f.ended
	f.log.drain(ctx, run)
	err := f.finish(ctx, run)
	if f.cleans(run) {
		return Exit{Code: result.ExitRetry, Err: fmt.Errorf("the resources are destroyed, but %s still has to remove the state: %w", f.attachCommand(), cause)}
	}
	f.Screen.Say("warning: job %s has ended, but %s or the next launch still has to finish recording it: %v", f.job, f.attachCommand(), cause)
	return err
}

// noteEnd remembers the outcome of the Job that is followed, if one of the runs has it.
func (f *follower) noteEnd(runs []launch.Run) {
	for _, run := range runs {
		if run.Name == f.job && run.Outcome != nil {
			f.ended = &run
		}
	}
}

func (f *follower) knowsEnd() bool { return f.ended != nil && f.ended.Name == f.job }

func (f *follower) attachCommand() string {
	return fmt.Sprintf("%s launch attach %s -n %s", f.Screen.Captf(), f.job, f.id.Namespace)
}
