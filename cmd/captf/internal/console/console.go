// Package console lets launches that run side by side share one screen and one keyboard.
package console

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/captf/captf-runner/internal/text/table"
)

// Console prints the text of several stacks, and lets one at a time ask a question.
type Console struct {
	in  io.Reader
	out io.Writer
	// turn is locked for as long as a question is open.
	turn      sync.Mutex
	listening sync.Once

	mu     sync.Mutex
	asker  *Window
	answer chan string  // of the open question
	isEOF  bool         // the keyboard gives no more lines
	held   bytes.Buffer // what the other stacks have written during the open question
	status string
	// isStatusShown is true while the last line of the screen is the status.
	isStatusShown bool
}

// New returns a console. It reads from in only once a question has been asked.
func New(in io.Reader, out io.Writer) *Console { return &Console{in: in, out: out} }

// SetStatus keeps a line at the bottom of a terminal, or removes it if the text is empty.
func (c *Console) SetStatus(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status = text
	c.print(nil)
}

// print writes above the status. The caller holds c.mu.
func (c *Console) print(text []byte) {
	var all bytes.Buffer
	if c.isStatusShown {
		all.WriteString("\r\x1b[K") // erases the line
	}
	all.Write(text)
	c.isStatusShown = c.status != "" && c.asker == nil && table.Terminal(c.out) && os.Getenv("TERM") != "dumb"
	if c.isStatusShown {
		const usualWidth = 80
		width := table.Width(c.out)
		if width == 0 {
			width = usualWidth
		}
		fmt.Fprintf(&all, "%.*s", width-1, table.Printable(c.status)) // a line that wraps could not be erased
	}
	if all.Len() > 0 {
		_, _ = c.out.Write(all.Bytes()) // a failed write to standard error cannot be reported
	}
}

// Window is where one stack writes.
type Window struct {
	console *Console
	prefix  string
}

// Window returns the window of the stack with this name.
func (c *Console) Window(name string) *Window {
	return &Window{c, "[" + table.Printable(name) + "] "}
}

// Write prints whole lines in one piece, each after the stack's name. A stack that is asking has the screen to itself,
// and needs no name.
func (w *Window) Write(text []byte) (int, error) {
	c := w.console
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.asker == w {
		c.print(text)
		return len(text), nil
	}
	for line := range bytes.Lines(text) {
		fmt.Fprintf(&c.held, "%s%s\n", w.prefix, bytes.TrimSuffix(line, []byte("\n")))
	}
	c.flush()
	return len(text), nil
}

// flush prints what is held, unless a question is open. The caller holds c.mu.
func (c *Console) flush() {
	if c.asker == nil {
		c.print(c.held.Bytes())
		c.held.Reset()
	}
}

// Screen returns the writer behind the window, so that [table.Terminal] can tell whether a person is watching.
func (w *Window) Screen() io.Writer { return w.console.out }

// Ask waits until no other stack asks, and then gives this one the screen and the next line of the keyboard, until end
// is called.
func (w *Window) Ask() (line <-chan string, end func()) {
	c := w.console
	c.turn.Lock()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asker, c.answer = w, make(chan string, 1)
	if c.isEOF {
		c.answer <- ""
	}
	c.print(nil)
	c.listening.Do(func() { go c.listen() })
	return c.answer, func() {
		defer c.turn.Unlock()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.asker, c.answer = nil, nil
		c.flush()
	}
}

// listen passes each line to the open question. It drops a line that comes between two questions, so that a late or a
// repeated yes cannot approve the plan of the next stack.
func (c *Console) listen() {
	keyboard := bufio.NewReader(c.in)
	for isEOF := false; !isEOF; {
		line, err := keyboard.ReadString('\n')
		isEOF = err != nil
		c.mu.Lock()
		c.isEOF = isEOF
		select {
		case c.answer <- line:
		default:
		}
		c.mu.Unlock()
	}
}
