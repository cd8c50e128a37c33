package runtime

import (
	"regexp"
	"strings"
	"sync"
	"syscall"
)

// crashLine matches the first line that a Go program prints when it crashes, before the stack
// traces.
var crashLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(fatal error: |panic: |runtime: out of memory|SIG[A-Z]+: ).*`)
})

// outOfMemory matches the line that says that a crash was due to a lack of memory.
var outOfMemory = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(fatal error|runtime): .*(out of memory|cannot allocate memory)`)
})

// maxCause is the maximum number of lines in the cause of a crash.
const maxCause = 3

// crashCause returns the cause of a crash according to its output, or "" if there was no crash.
func crashCause(text string) string {
	return strings.Join(crashLine().FindAllString(text, maxCause), "\n")
}

// crash returns the class of a step that ended without reporting how it went, or "" for any other
// step. A wrapper may hide the signal: a shell turns it into an exit code, and others make up their
// own.
func crash(exit Exit, output *Output) Failure {
	silent := len(output.Diagnostics()) == 0
	switch text := output.Text(); {
	case exit.Killed || len(output.Errors) > 0:
		return ""
	case exit.Code == 128+int(syscall.SIGKILL) && (exit.Signal != 0 || silent), silent && outOfMemory().MatchString(text):
		return FailureKilled
	case exit.Signal != 0, silent && exit.Code > 128, silent && crashLine().MatchString(text), output.Broke():
		return FailureCrashed
	}
	return ""
}

// Broke reports whether the step changed something but did not reach its end.
func (o *Output) Broke() bool { return len(o.Changes) > 0 && !o.Concluded }
