//go:build privileged

package torture

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// gate holds a run while the fault strikes.
type gate struct {
	reached  chan struct{} // closed when the run has got there
	opened   chan struct{}
	answered chan struct{} // closed when the request that was held has been answered
	open     func()        // lets the run continue
}

func newGate() *gate {
	g := &gate{reached: make(chan struct{}), opened: make(chan struct{}), answered: make(chan struct{})}
	g.open = sync.OnceFunc(func() { close(g.opened) })
	return g
}

// stay is called by what is held.
func (g *gate) stay() {
	close(g.reached)
	<-g.opened
}

// providerGate holds the run in a call of the test provider, see scripts/tools/probe.
func (tr *trial) providerGate(point string) *gate {
	g := newGate()
	file := filepath.Join(tr.gates, point)
	tr.write(file, "")
	tr.background(func() {
		for !exists(file + ".reached") {
			if !tr.nap() {
				return
			}
		}
		g.stay()
		_ = os.Remove(file)
	})
	return g
}

// resultGate holds the runner in the last write of its result.
func (tr *trial) resultGate() *gate {
	g := newGate()
	tr.pipe = newFullPipe(tr.t, tr.result)
	unlock := tr.proxy.hold(tr.store.request(atUnlock))
	unlock.open()
	tr.background(func() {
		for _, happened := range []chan struct{}{tr.started, unlock.reached} {
			select {
			case <-happened:
			case <-tr.t.Context().Done():
				return
			}
		}
		for !tr.waitsForThePipe() {
			if !tr.nap() {
				return
			}
		}
		g.stay()
		tr.pipe.empty()
	})
	return g
}

// waitsForThePipe reports whether the runner waits, although it has neither a child nor an open request.
// It looks at the runner twice, because an answer may have woken it in between.
func (tr *trial) waitsForThePipe() bool {
	return len(tr.job.others()) == 0 && harness.Waits(tr.job.pid) && tr.proxy.sent.Load() == 0 && harness.Waits(tr.job.pid)
}

// fullPipe is a named pipe that blocks whoever writes to it.
type fullPipe struct {
	file *os.File
	text bytes.Buffer
	done chan struct{}
}

func newFullPipe(t *testing.T, path string) *fullPipe {
	t.Helper()
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	if err := fill(file); err != nil {
		t.Fatalf("fill %s: %v", path, err)
	}
	return &fullPipe{file: file, done: make(chan struct{})}
}

// fill writes until not one more byte fits.
func fill(pipe *os.File) error {
	conn, err := pipe.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = conn.Control(func(fd uintptr) {
		for _, size := range []int{os.Getpagesize(), 1} {
			for failed = nil; failed == nil; {
				_, failed = unix.Write(int(fd), make([]byte, size))
			}
		}
	})
	if errors.Is(failed, unix.EAGAIN) {
		failed = nil
	}
	return errors.Join(err, failed)
}

// empty starts to read the pipe.
func (p *fullPipe) empty() {
	go func() {
		defer close(p.done)
		_, _ = io.Copy(&p.text, p.file)
	}()
}

// document returns what was written to the pipe, without what it was filled with.
func (p *fullPipe) document() []byte {
	_ = p.file.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	<-p.done
	return bytes.Trim(p.text.Bytes(), "\x00")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
