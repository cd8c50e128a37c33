package runtime

import (
	"bytes"

	"github.com/captf/captf-runner/runner/result"
)

// maxLine is how many bytes of a line of output are kept. A longer line is cut there and ends with
// [result.LineCut]; the rest is read but not kept. maxWhole is the limit for events that must not
// be cut.
const (
	maxLine  = 1 << 20
	maxWhole = 256 << 20
)

// The messages of the events that may have any size. The keys of an event are sorted, so the
// message comes before anything long.
const (
	dumpMessage    = `"@message":"Emergency state dump"` // a state that the runtime could not save anywhere
	outputsMessage = `"@message":"Outputs: `
)

// messageWithin is how many bytes at the start of a line are searched for its message.
const messageWithin = 256

// lines is a writer that splits its input into lines, without their line ends. It is not safe for
// concurrent use: every stream needs its own.
type lines struct {
	each    func(line []byte)
	whole   []string
	pending []byte
	cut     bool
}

// newLines returns a writer that calls the given function for every line. The slice is valid only during the call. A
// line is cut at maxLine, unless it is a printed state or has one of the further arguments near its start. Those lines
// may have up to maxWhole bytes.
func newLines(each func(line []byte), whole ...string) *lines {
	return &lines{each: each, whole: append(whole, dumpMessage)}
}

// Write implements io.Writer. It never fails.
func (l *lines) Write(p []byte) (int, error) {
	n := len(p)
	for {
		i := bytes.IndexByte(p, '\n')
		if i < 0 {
			l.keep(p)
			return n, nil
		}
		l.keep(p[:i])
		l.emit()
		p = p[i+1:]
	}
}

func (l *lines) keep(p []byte) {
	// keep the start of the line first, because limit depends on it
	if start := min(messageWithin-len(l.pending), len(p)); start > 0 {
		l.pending, p = append(l.pending, p[:start]...), p[start:]
	}
	if room := l.limit() - len(l.pending); len(p) > room {
		p, l.cut = p[:room], true
	}
	l.pending = append(l.pending, p...)
}

func (l *lines) limit() int {
	if len(l.pending) < messageWithin {
		return maxLine
	}
	for _, text := range l.whole {
		if bytes.Contains(l.pending[:messageWithin], []byte(text)) {
			return maxWhole
		}
	}
	return maxLine
}

// Flush passes on a last line that has no line end.
func (l *lines) Flush() {
	if len(l.pending) > 0 {
		l.emit()
	}
}

func (l *lines) emit() {
	if l.cut {
		l.pending = append(l.pending, result.LineCut...)
	}
	l.each(bytes.TrimSuffix(l.pending, []byte("\r")))
	l.pending, l.cut = l.pending[:0], false
	if cap(l.pending) > 64<<10 {
		l.pending = nil // free the memory of a long line
	}
}
