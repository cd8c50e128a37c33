//go:build integration

package signal

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// unread returns a pipe that is full, and that nobody reads.
func unread(t *testing.T) *os.File {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(); w.Close() })
	if err := w.SetWriteDeadline(time.Now().Add(time.Second)); err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := w.Write(make([]byte, 4096)); errors.Is(err, os.ErrDeadlineExceeded) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// TestNobodyReads runs with streams that accept no data. The runner must still notice what its
// child does, obey a signal within the stop budget, and write a complete result.
func TestNobodyReads(t *testing.T) {
	t.Parallel()
	for name, streams := range map[string]struct{ out, err bool }{"stdout": {out: true}, "stderr": {err: true}, "both": {true, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewStatesrv)
			f.Slow(t, "5m", false)
			ctx, cancel := context.WithTimeout(t.Context(), f.Timeout)
			defer cancel()
			full, cmd := unread(t), f.Command(ctx, "apply", "--stop-timeout", "20s")
			if streams.out {
				cmd.Stdout = full
			}
			if streams.err {
				cmd.Stderr = full
			}
			l := f.StartCommand(t, cmd)
			l.Await(t, "the resource in flight is noted", func() bool { r := l.Partial(); return r != nil && r.Unsaved != nil })
			l.Signal(t, syscall.SIGTERM)
			o := l.Finish(t)
			wantInsideBudget(t, l, 20*time.Second)
			harness.WantInterrupted(t, o, "apply")
			f.WantState(t)
		})
	}
}

// TestQuit sends the signals on which a Go program prints a stack trace and exits with 2, the code
// for a wrong command line: they must stop a run like any other signal.
func TestQuit(t *testing.T) {
	t.Parallel()
	for _, s := range []syscall.Signal{
		syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGILL, syscall.SIGTRAP, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGSEGV, syscall.SIGSTKFLT, syscall.SIGSYS,
	} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewStatesrv)
			f.Slow(t, "5m", false)
			l := f.Start(t, "apply")
			l.Says(t, harness.CreatingFirst)
			l.Signal(t, s)
			o := l.Finish(t)
			harness.WantInterrupted(t, o, "apply")
			if holder := f.Backend.Holder(t); holder != "" {
				t.Errorf("the lock is held by %s\n%s", holder, o)
			}
		})
	}
}
