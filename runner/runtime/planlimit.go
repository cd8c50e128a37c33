package runtime

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"time"
)

// errTooLarge is why a step is asked to end when its plan exceeds [Runtime.MaxPlanned].
var errTooLarge = errors.New("the plan has more changes than allowed")

// signalPause keeps the pipe from being emptied while the signal is on its way.
const signalPause = 200 * time.Millisecond

// planLimit passes on the output of a step, and stops a step that announces too many changes.
//
// It must never interrupt a create. So it looks at each read before that is parsed, and acts only if
// the read has emptied the pipe and does not have the end of the plan: the runtime is then still
// announcing. A plan that exceeds the limit by less than a pipe holds may get through.
type planLimit struct {
	to       io.Writer
	left     int
	done     bool
	exceeded func()
	widen    func() // until then the pipe is narrow, so that the runtime cannot get far ahead
}

var (
	announcement = []byte(`"type":"` + plannedChange + `"`)
	// pastThePlan has the lines that follow the announcements. A saved plan has no summary.
	pastThePlan = [][]byte{[]byte(`"type":"` + changeSummary + `"`), []byte(`"type":"` + applyStart + `"`)}
	realChanges = [][]byte{[]byte(`"action":"create"`), []byte(`"action":"update"`), []byte(`"action":"replace"`), []byte(`"action":"delete"`)}
)

func (l *planLimit) Write(data []byte) (int, error) {
	if !l.done {
		if l.see(data); l.done {
			l.widen()
		}
	}
	return l.to.Write(data)
}

func (l *planLimit) see(data []byte) {
	announcing := false
	for line := range bytes.Lines(data) {
		has := func(part []byte) bool { return bytes.Contains(line, part) }
		switch {
		case has(announcement):
			if announcing = true; slices.ContainsFunc(realChanges, has) {
				l.left--
			}
		case slices.ContainsFunc(pastThePlan, has) && !has([]byte(`"action":"read"`)): // a plan reads data sources first
			l.done = true
			return
		}
	}
	if announcing && l.left < 0 && len(data) < readSize {
		l.done = true
		l.exceeded()
		time.Sleep(signalPause)
	}
}
