package main

import (
	"io"
	"log/slog"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/captf/captf-runner/cmd/captf-runner/internal/outlet"
)

// outlets wraps stdout and stderr in buffered writers that drop lines rather than block for long. If nobody reads its
// output, the runner must still record what Terraform has done, and react to signals. If stdout and stderr are the same
// file (a terminal, or `2>&1`), they share one writer, which keeps the lines in order.
func outlets(stdout, stderr io.Writer, stopped <-chan struct{}) (out, errOut io.Writer, closeBoth func()) {
	patience := outlet.Patience{Running: 10 * time.Second, Stopped: time.Second}
	first := outlet.New(stdout, patience, stopped)
	if sameFile(stdout, stderr) {
		return first, first, first.Close
	}
	second := outlet.New(stderr, patience, stopped)
	return first, second, func() { first.Close(); second.Close() }
}

func sameFile(a, b io.Writer) bool {
	fileA, okA := a.(*os.File)
	fileB, okB := b.(*os.File)
	if !okA || !okB {
		return a == b
	}
	infoA, errA := fileA.Stat()
	infoB, errB := fileB.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// newLog logs as text, in local runs without the time.
func newLog(w io.Writer, local bool) *slog.Logger {
	withoutTime := func(groups []string, a slog.Attr) slog.Attr {
		if local && len(groups) == 0 && a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{ReplaceAttr: withoutTime}))
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
