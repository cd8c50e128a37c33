package console

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

const (
	longSilence  = 10 * time.Second // after so long without output, work looks like a hang
	reminderRest = 30 * time.Second // the least time between two reminders
)

// Remind logs the text, with the step that is running, whenever nothing has been printed or logged for a while. It does
// so until the returned function is called. It is for work whose commands show no output.
func (c *Console) Remind(text string) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var reminding sync.WaitGroup
	c.silence.Reset(longSilence)
	reminding.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-c.silence.C:
				c.mu.Lock()
				c.Info(text, "step", cmp.Or(c.step, "waiting"))
				c.mu.Unlock()
				timeout.Sleep(ctx, reminderRest)
			}
		}
	})
	return func() { cancel(); reminding.Wait() }
}

// swapStep notes the step that is running, for [Console.Remind], and returns the one that was noted before.
func (c *Console) swapStep(name string) (before string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before, c.step = c.step, name
	return before
}
