package runner

import (
	"context"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/files/mark"
)

// prepareLastCall lets an evicted runtime release a lock of GitLab. That lock names no host, so no later pod may release
// it. A runtime that ignores one signal, as during a rollout, would be killed with the lock held, whereas after a second
// signal it gives up and unlocks.
//
// No kill follows a signal to this command alone, as from timeout. So the time counts from the signal to wrap.
func (p *inPlace) prepareLastCall(ctx context.Context) {
	if !strings.Contains(p.location.Settings.Values["address"], "/api/v4/projects/") {
		return
	}
	own, err := p.standalone.ReadPod(ctx)
	if err != nil {
		p.steps.Console.Warn("an eviction may leave GitLab's lock, because the pod's grace period is unknown", "error", err)
		return
	}
	due := make(chan struct{})
	p.steps.Stop.LastCall = due
	p.steps.Stop.AfterFunc(func() {
		for !p.hasMark(mark.Stopping) {
			time.Sleep(20 * time.Millisecond)
		}
		time.Sleep(own.LastCall())
		close(due)
	})
}
