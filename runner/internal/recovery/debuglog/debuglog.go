// Package debuglog receives the debug log of a runtime, which holds secrets, without storing it.
//
// The log goes through a pseudo-terminal. A pipe would not do: a runtime opens its log for reading too, so
// after a kill of the runner it would fill the pipe and wait for ever, with the lock held. A write to a
// terminal whose other end is gone fails at once.
package debuglog

import (
	"bytes"
	"io"
	"os"
	"sync"
	"time"
)

const (
	// chunkSize is more than a terminal passes on at once.
	chunkSize = 8 << 10
	// maxChunks limits what waits for a slow reader, to 4 MiB.
	maxChunks = 512
	// drainTime limits the wait for a descendant of the runtime that keeps the log open.
	drainTime = time.Second
)

// Reader takes the log in pieces of any size.
type Reader interface {
	Take(piece []byte)
	// Gap says that a part of the log is missing before the next piece.
	Gap()
}

// Log receives the debug log of one command through a pseudo-terminal.
type Log struct {
	master, terminal *os.File
	link             string // the path of the symbolic link through which the runtime opens the terminal
	sealed           sync.Once
	done             sync.WaitGroup
}

type chunk struct {
	data     []byte
	afterGap bool
}

// Open starts to pass the log to the reader, and a whole copy to the file. The runtime never waits for the reader: what
// the reader is too slow for is dropped. The runtime reaches the log through a symbolic link, which Open creates at the
// given path.
func Open(link string, r Reader, file io.Writer) (*Log, error) {
	master, terminal, err := openTerminal()
	if err != nil {
		return nil, err
	}
	l := &Log{master: master, terminal: terminal, link: link}
	if err := l.linkTo(terminal.Name()); err != nil {
		l.Close()
		return nil, err
	}
	chunks := make(chan chunk, maxChunks)
	l.done.Go(func() { l.drain(chunks, file) })
	l.done.Go(func() { deliver(chunks, r) })
	return l, nil
}

// Env returns the variables that make a runtime and its providers write here.
func (l *Log) Env() []string { return []string{"TF_LOG=DEBUG", "TF_LOG_PATH=" + l.link} }

// Seal discards the log of every process that opens it from now on. A provisioner inherits the variables, and
// may start a runtime for another root, whose creates must not pass for those of this run.
func (l *Log) Seal() {
	// If this fails, a recovery that finds more receipts than creates asks a person.
	l.sealed.Do(func() { _ = l.linkTo(os.DevNull) })
}

// linkTo replaces the link in one step. If the link were missing, a runtime would create a file and fill it with secrets.
func (l *Log) linkTo(target string) error {
	next := l.link + ".next"
	_ = os.Remove(next) // a killed run may have left it
	if err := os.Symlink(target, next); err != nil {
		return err
	}
	return os.Rename(next, l.link)
}

func (l *Log) drain(chunks chan<- chunk, file io.Writer) {
	defer close(chunks)
	buffer, dropped := make([]byte, chunkSize), false
	for {
		n, err := l.master.Read(buffer)
		if err != nil { // the last writer has closed it
			return
		}
		_, _ = file.Write(buffer[:n]) // a runtime ignores a full disk too
		select {
		case chunks <- chunk{bytes.Clone(buffer[:n]), dropped}:
			dropped = false
		default:
			dropped = true
		}
	}
}

func deliver(chunks <-chan chunk, r Reader) {
	for c := range chunks {
		if c.afterGap {
			r.Gap()
		}
		r.Take(c.data)
	}
}

// Close returns once the reader has had the rest of the log. Call it after the runtime has ended.
func (l *Log) Close() {
	l.Seal()
	l.terminal.Close()
	_ = l.master.SetReadDeadline(time.Now().Add(drainTime))
	l.done.Wait()
	l.master.Close()
}
