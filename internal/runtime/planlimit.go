package runtime

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/proc"
	"github.com/captf/captf-runner/runner/result"
)

// errCalledOff is why a step is asked to end for [Runtime.MaxPlanned] or [Runtime.Halt].
var errCalledOff = errors.New("the step was called off before its first change")

// signalPause is the shortest time that planLimit stops reading after it has asked the runtime to end.
const signalPause = 200 * time.Millisecond

// planLimit passes on the output of a step, and stops a step that announces too many changes.
//
// It must never interrupt a create. So it looks at the data of each read before that is parsed, and stops the step only
// if the read has emptied the pipe and does not contain the end of the plan. The runtime is then still announcing
// changes, and has begun none. A plan that exceeds the limit by less than a pipe holds may get through.
type planLimit struct {
	to       io.Writer
	left     int
	done     bool
	exceeded func()
	pipe     *os.File // small at first, so that the runtime cannot get far ahead; nil under a [Hold], where it cannot anyway

	text      textReader // nil with -json
	cmd       *exec.Cmd  // the step
	isCareful bool       // it is stopped only if [mayStartAgain]
}

var (
	announcement = []byte(`"type":"` + plannedChange + `"`)
	// pastThePlan marks the lines that show that all changes are announced. The apply of a saved plan prints no summary
	// there, so the start of a change counts too. So does the line before the text of a failed plan, which is not applied.
	pastThePlan = [][]byte{[]byte(`"type":"` + changeSummary + `"`), []byte(`"type":"` + applyStart + `"`), []byte("actions, but then encountered a problem")}
	// realChanges does not ask package effect, because parsing each line twice would slow a large plan down. It misses the
	// replacements that OpenTofu calls "noop", which only lets such a plan get through.
	realChanges = [][]byte{[]byte(`"action":"create"`), []byte(`"action":"update"`), []byte(`"action":"replace"`), []byte(`"action":"delete"`)}
)

func (l *planLimit) Write(data []byte) (int, error) {
	if !l.done {
		if l.see(data); l.done {
			resize(l.pipe, keptOutput)
		}
	}
	return l.to.Write(data)
}

func (l *planLimit) see(data []byte) {
	announcing := false
	for line := range bytes.Lines(data) {
		has := func(part []byte) bool { return bytes.Contains(line, part) }
		var e Event
		if l.text != nil {
			e = l.text.Parse(result.Plain(string(line)))
		}
		switch {
		case e.Change != nil:
			announcing = true
			l.left--
		case has(announcement):
			if announcing = true; slices.ContainsFunc(realChanges, has) {
				l.left--
			}
		case e.Changes != nil, e.ChangesResource(),
			slices.ContainsFunc(pastThePlan, has) && !has([]byte(`"action":"read"`)): // a plan reads data sources first
			l.done = true
			return
		}
	}
	if announcing && l.left < 0 && len(data) < readSize {
		l.done = true
		if !l.isCareful || mayStartAgain(l.cmd) {
			l.exceeded()
			l.holdUp()
		}
	}
}

// holdUp lets the pipe fill, so that the runtime cannot finish announcing before it has acted on the signal. A runtime
// that acts on it only as its apply begins can miss it, and make every change. On a loaded machine one pause may be too
// short, so this goes on while the runtime is busy. It ends once the plan has ended, since the journal must see each
// change begin.
func (l *planLimit) holdUp() {
	for range noticeTime / signalPause {
		time.Sleep(signalPause)
		unread := string(peek(l.pipe))
		if !proc.IsBusy(l.cmd.Process.Pid) || strings.Contains(unread, "Plan:") || strings.Contains(unread, applyStart) {
			return
		}
	}
}

// mayStartAgain reports whether a running apply can be interrupted and started again. An answer on standard input can be
// read only once, and a script that has not become the runtime may not pass the signal on.
func mayStartAgain(cmd *exec.Cmd) bool {
	file, hasInput := cmd.Stdin.(*os.File)
	input, _ := file.Stat()
	null, _ := os.Stat(os.DevNull)
	return (!hasInput || os.SameFile(input, null)) && !proc.IsInterpreter(cmd.Process.Pid)
}
