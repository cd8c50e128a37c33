package follow

import (
	"context"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/cancel"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/result"
)

// pause waits for one poll interval. If an interrupt arrives meanwhile, [follower.interrupted] decides whether the
// command ends.
func (f *follower) pause(ctx context.Context) (done bool, err error) {
	select {
	case <-ctx.Done():
		return true, ctx.Err()
	case <-f.Interrupts:
		return f.interrupted(ctx)
	case <-time.After(f.Poll):
		return false, nil
	}
}

// interrupted handles SIGINT or SIGTERM, and reports whether the command ends. The Job keeps running, unless the user
// is on a terminal and chooses to stop it.
func (f *follower) interrupted(ctx context.Context) (bool, error) {
	switch {
	case f.pending != nil:
		return true, f.dropSuccessor(ctx, errInterrupted)
	case f.job == "" && f.waited:
		f.Screen.Say("no job was created; its leases expire in %s", lease.Grace)
		return true, Exit{Code: result.ExitRetry}
	case f.job == "":
		f.Screen.Say("no job was created")
		return true, Exit{Code: result.ExitRetry}
	}
	if f.Terminal && f.ask() {
		return false, f.stopJob(ctx)
	}
	f.report.Detail, f.report.Next = "its job continues", f.attachCommand()
	f.Screen.Say("job %s continues: %s follows it again", f.job, f.attachCommand())
	return true, Exit{Code: result.ExitRetry}
}

// ask asks whether to stop the Job. A second interrupt or no answer means no.
func (f *follower) ask() bool {
	line, answered := f.prompt(func() { f.Screen.AskStop(f.job) }, nil)
	answer := strings.ToLower(strings.TrimSpace(line))
	stop := answer == "s" || answer == "stop"
	if answered && !stop && answer != "" && answer != "w" && answer != "watch" {
		f.Screen.Say("%q is neither stop nor watch: the job is not stopped", answer)
	}
	return stop
}

// stopJob cancels the followed Job and any successor of it, as captf launch cancel does.
func (f *follower) stopJob(ctx context.Context) error {
	job, err := f.request.Client.BatchV1().Jobs(f.id.Namespace).Get(ctx, f.job, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("stop job %s: %w", f.job, err)
	}
	return cancel.Request{Stack: f.stack(), Job: job}.Run(ctx, f.Screen)
}
