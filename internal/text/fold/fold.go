// Package fold shortens the output of a run for a person at a terminal. It leaves out only text that it knows word for
// word: the routine lines of a successful init, and what Terraform prints when the runner has interrupted it.
package fold

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

var (
	initBegins   = lazyregexp.New(`^Initializing (the backend|modules|provider plugins)\b`)
	initSucceeds = lazyregexp.New(`^\w+ has been successfully initialized!$`)
	initRoutine  = lazyregexp.New(`^(Successfully configured the backend "|use this backend unless the backend configuration changes\.$|` +
		`Downloading \S+ .*for \S+\.\.\.$|- \S+ in \S+$|- \S+ is built in to \w+$|` +
		`- (Finding|Installing|Installed|Reusing previous version of|Using) |` +
		`(Partner and community p|P)roviders are signed by their developers\.$|If you'd like to know more about provider signing|https://\S+/signing/?$)`)

	stopRoutine = lazyregexp.New(`^(Interrupt received\.|Please wait for \w+ to exit or data loss may occur\.|Gracefully shutting down\.\.\.|Stopping operation\.\.\.|` +
		`\S.*: (\w+ errored after \w+|\(\S+\) Provisioning errored))$`)
	// cancelledChange matches the error of a resource change that an interrupt has cancelled. A "context canceled" has
	// to name a resource, because the same error from a save of the state must be shown.
	cancelledChange = lazyregexp.New(`^Error: (execution halted|.*\bcontext canceled` + ofResource + `|` +
		`.*` + ofResource + `\n\n.*(\bcontext canceled|: signal: killed\. Output:.*| request was cancelled\.))$`)
	killedProvider = lazyregexp.New(`^Error: Plugin did not respond` + ofResource + `\n\n.*$`)

	runnersLine = lazyregexp.New(`^((time=\S+ )?level=|captf-runner: )`)
	runEnds     = lazyregexp.New(`level=INFO msg="the run ends with an error" state=("[^"]*"|\S+)$`)
)

const ofResource = `\n  (on .*, )?with .*`

// OfStop reports whether a message of Terraform says no more than that it was interrupted. A message may have several
// lines.
func OfStop(message string) bool {
	message = strings.TrimSpace(message)
	if strings.HasPrefix(message, "Error: ") {
		return cancelledChange().MatchString(message)
	}
	for line := range strings.SplitSeq(message, "\n") {
		if !stopRoutine().MatchString(line) {
			return false
		}
	}
	return true
}

// IsStopRequest reports whether a line is the runner's warning that it was asked to stop.
func IsStopRequest(line string) bool {
	return runnersLine().MatchString(line) && strings.Contains(line, `level=WARN msg="asked to stop`)
}

// IsRunEnd reports whether a line is the one in which the runner names the state of a run that has failed.
func IsRunEnd(line string) bool { return runEnds().MatchString(line) }

// Log shortens the log of one pod, line by line. After an interrupt, it shows the runner's warning that it was asked to
// stop, and hides Terraform's routine messages about the interrupt. The zero value is ready to use.
type Log struct {
	init    []string // the held-back lines of a running init, which are shown if it fails
	failure []string // the held-back lines of an error after an interrupt; more may follow
	stopped bool
	killed  bool // the runner has killed a provider
	showing bool // the last non-empty line was shown
}

// Line takes the next line, and returns the lines to show now.
func (l *Log) Line(line string) (shown []string) {
	isError := strings.HasPrefix(line, "Error: ")
	beginsMessage := isError || strings.HasPrefix(line, "Warning: ") || runnersLine().MatchString(line)
	if l.failure != nil && !beginsMessage {
		l.failure = append(l.failure, line)
		return nil
	}
	shown = l.endError()
	l.noteStop(line)
	switch {
	case line == "" && !l.showing:
	case line == "":
		return append(shown, line)
	case initBegins().MatchString(line), l.init != nil && initRoutine().MatchString(line):
		l.init = append(l.init, line)
	case initSucceeds().MatchString(line):
		l.init = nil
		shown = append(shown, line)
	case l.stopped && isError:
		l.failure = []string{line}
	case l.stopped && OfStop(line):
	default:
		if strings.HasPrefix(line, "Error") { // init also says "Error refreshing state"
			shown = append(shown, l.endInit()...)
		}
		l.showing = true
		return append(shown, line)
	}
	l.showing = false
	return shown
}

// End returns the lines that are still held back.
func (l *Log) End() []string { return append(l.endInit(), l.endError()...) }

func (l *Log) noteStop(line string) {
	l.stopped = l.stopped || IsStopRequest(line)
	if runnersLine().MatchString(line) {
		l.killed = l.killed || strings.Contains(line, `msg="killed a provider during an update`)
	}
}

func (l *Log) endInit() []string {
	held := l.init
	l.init = nil
	return held
}

func (l *Log) endError() []string {
	held := l.failure
	l.failure = nil
	text := strings.TrimSpace(strings.Join(held, "\n"))
	byOurKill := l.killed && killedProvider().MatchString(text)
	if byOurKill || OfStop(text) {
		return nil
	}
	return held
}
