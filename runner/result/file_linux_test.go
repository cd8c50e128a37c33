package result

import (
	"errors"
	"strings"
	"syscall"
	"testing"
)

// If a result cannot be written, that is an error, for streams too.
func TestWriteToAFullDevice(t *testing.T) {
	w := openTest(t, "/dev/full")
	if !w.Stream() {
		t.Error("it is no stream")
	}
	if err := w.Write(full(1), true); err != nil {
		t.Errorf("a partial document, which no stream gets: %v", err)
	}
	if err := w.Write(full(1), false); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "result file /dev/full") {
		t.Errorf("got %v, want ENOSPC with the path", err)
	}
}
