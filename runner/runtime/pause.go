package runtime

import (
	"os"
	"syscall"
	"time"
)

const (
	// answerTime is how long a cloud gets to answer the requests that are on their way at a stop.
	answerTime = 3 * time.Second
	// noticeTime is how long a runtime gets to act on a SIGINT. It first saves its state, and goes on
	// starting changes until that is done.
	noticeTime = 2 * time.Second
)

// interruptBetweenRequests sends the first SIGINT at a moment when no create should be waiting for an answer. At
// that signal a runtime cancels the calls of its providers, and never learns the ID of an object whose request
// had no answer yet. It returns well within the time that is left.
//
// The providers are processes of their own. First only they run, and get their answers. Then only the runtime
// runs, which cannot start a change without them.
func interruptBetweenRequests(runtime *os.Process, ended <-chan struct{}, left time.Duration) {
	sleep := func(d time.Duration) {
		select {
		case <-ended:
		case <-time.After(min(d, left/4)):
		}
	}
	group := -runtime.Pid
	_ = runtime.Signal(syscall.SIGSTOP)
	sleep(answerTime)
	_ = syscall.Kill(group, syscall.SIGSTOP)
	_ = runtime.Signal(os.Interrupt)
	_ = runtime.Signal(syscall.SIGCONT)
	sleep(noticeTime)
	_ = syscall.Kill(group, syscall.SIGCONT)
}
