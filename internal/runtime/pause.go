package runtime

import (
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/captf/captf-runner/internal/proc"
	"github.com/captf/captf-runner/internal/state/effect"
)

const (
	// answerTime is how long a cloud gets to answer the requests that are on their way at a stop.
	answerTime = 3 * time.Second
	// pauseTime is how long the providers get to act on a SIGSTOP.
	pauseTime = 2 * time.Second
	// noticeTime is how long a runtime gets to act on a SIGINT. It first saves its state, and goes on
	// starting changes until that is done.
	noticeTime = 2 * time.Second
)

// interruptBetweenRequests sends the first SIGINT at a moment when no change should be waiting for an answer from its
// cloud. At that signal a runtime cancels the calls of its providers, and never learns what has become of a request
// that had no answer yet. The function returns well within the time that is left.
//
// The providers are processes of their own. First the runtime is paused with SIGSTOP, so that only the providers run
// and get their answers. Then the providers are paused, and only the runtime runs and gets the SIGINT. It cannot start
// a change without them. Finally all processes continue, unless mustKill is true: the caller then has to kill the
// paused group; see [process.Guarding].
func (p process) interruptBetweenRequests(runtime *os.Process, ended <-chan struct{}, left time.Duration) (mustKill bool) {
	sleep := func(d time.Duration) {
		select {
		case <-ended:
		case <-time.After(min(d, left/4)):
		}
	}
	isGuarding := func() bool { return p.Guarding != nil && p.Guarding() }
	group := -runtime.Pid
	_ = runtime.Signal(syscall.SIGSTOP)
	sleep(answerTime)
	_ = syscall.Kill(group, syscall.SIGSTOP)
	awaitPause(runtime.Pid, min(pauseTime, left/4))
	if isGuarding() {
		// Let the runtime read the providers' answers, which may end the action. It gets no SIGINT yet: that would end
		// the action as if it had succeeded, and the runtime can change a terraform_data even while the providers are
		// paused.
		_ = runtime.Signal(syscall.SIGCONT)
		sleep(noticeTime)
		if isGuarding() {
			return true
		}
	}
	_ = runtime.Signal(os.Interrupt)
	_ = runtime.Signal(syscall.SIGCONT)
	sleep(noticeTime)
	if isGuarding() { // an action has begun just before the SIGINT
		return true
	}
	if p.EndingPause != nil {
		p.EndingPause(func(provider string) bool { return killPlugins(runtime.Pid, provider) })
	}
	_ = syscall.Kill(group, syscall.SIGCONT)
	return false
}

// awaitPause waits until the providers in a process group have paused. A SIGSTOP takes effect only once the thread that
// receives it gets a processor. Until then, the other threads go on, and would cancel their changes.
func awaitPause(group int, limit time.Duration) {
	deadline := time.Now().Add(limit)
	providers, _ := proc.Group(group)
	for pid := range providers {
		for !statOf(pid).paused && proc.IsPlugin(pid) && time.Now().Before(deadline) { // one that has ended is no plugin
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// killProvider kills the processes of a provider such as aws, and reports whether there were any.
type killProvider = func(provider string) bool

// pauseSink is a [Sink] that controls the pause with which a stop may begin; see [process.interruptBetweenRequests].
type pauseSink interface {
	// NeedsPause reports whether a stop begins with a pause even if no create or update is in flight.
	NeedsPause(sofar *Output) bool
	// Guarding reports whether a Terraform action is running that a change waits for; see [process.Guarding].
	Guarding(sofar *Output) bool
	// EndingPause is called before the paused providers continue. It may kill some of them with kill.
	EndingPause(sofar *Output, kill killProvider)
}

func (r *reader) writing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if sink, decides := r.sink.(pauseSink); decides && sink.NeedsPause(r.output) {
		return true
	}
	return slices.ContainsFunc(r.output.Changes, func(c Started) bool { return !c.Ended && effect.Of(c.Action).Writes() })
}

func (r *reader) guarding() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	sink, decides := r.sink.(pauseSink)
	return decides && sink.Guarding(r.output)
}

func (r *reader) endingPause(kill killProvider) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if sink, decides := r.sink.(pauseSink); decides {
		sink.EndingPause(r.output, kill)
	}
}

// killPlugins kills the processes of a provider, such as aws, in the runtime's process group, and reports whether there
// were any. A provider has one process for each of its configurations.
func killPlugins(group int, provider string) (killed bool) {
	providers, _ := proc.Group(group)
	for pid, name := range providers {
		if name == provider {
			killed = syscall.Kill(pid, syscall.SIGKILL) == nil || killed
		}
	}
	return killed
}
