package step

import (
	"io"
	"io/fs"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

func closedLatch() (*holding, *Latch) {
	l := NewLatch()
	l.Close()
	return &holding{latches: []*Latch{l}, console: console.New(io.Discard, false, slog.DiscardHandler), stop: runtime.NewStop(time.Minute)}, l
}

func write(l *Latch, err error) {
	_, done := l.Writing()
	done(err)
}

func TestHowLongAHoldLasts(t *testing.T) {
	refused := failure.New(result.ReasonRBAC, "", io.EOF)
	for name, row := range map[string]struct {
		writes                []error // one each second
		hasChanged, isWrapped bool
		lasts                 time.Duration
		kills                 bool
	}{
		"a healthy write":       {writes: []error{nil}, lasts: time.Second},
		"a short outage":        {writes: []error{io.EOF, refused, nil}, lasts: 3 * time.Second},
		"a refusal":             {writes: []error{refused}, lasts: 20 * time.Second, kills: true},
		"a quota":               {writes: []error{failure.New(result.ReasonQuota, "", io.EOF)}, lasts: 20 * time.Second, kills: true},
		"no answer":             {lasts: 2 * time.Minute, kills: true},
		"a file":                {writes: []error{&fs.PathError{Err: fs.ErrPermission}}, lasts: time.Second, kills: true},
		"a later step mends it": {writes: []error{io.EOF}, hasChanged: true, lasts: time.Minute},
		"behind a script":       {writes: []error{refused}, isWrapped: true, lasts: 20 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, l := closedLatch()
			h.hasChanged.Store(row.hasChanged)
			go func() {
				for _, err := range row.writes {
					time.Sleep(time.Second)
					write(l, err)
				}
			}()
			began, killed := time.Now(), false
			for range 2 { // the next line waits no more
				h.hold(nil, func() bool { killed = !row.isWrapped; return killed })
			}
			if took := time.Since(began); took != row.lasts || killed != row.kills || (h.unrecorded != nil) != row.kills {
				t.Errorf("%s: it took %s, killed %t, with %v", name, took, killed, h.unrecorded)
			}
		})
	}
}

func TestLatchNeedsAWriteThatBeganAfterItWasClosed(t *testing.T) {
	l := NewLatch()
	wantOpen := func(when string, want bool) {
		t.Helper()
		if isOpen, _ := l.IsOpen(); isOpen != want {
			t.Errorf("%s: open is %t", when, isOpen)
		}
	}
	_, done := l.Writing()
	l.Close()
	done(nil)
	wantOpen("after an earlier write", false)
	l.lift()
	l.Close()
	wantOpen("once the run has given up on it", true)
	write(l, nil)
	l.Close()
	wantOpen("after the writes have mended", false)
}

func TestStopDuringAHoldKillsOnlyARuntimeThatHasBegunNothing(t *testing.T) {
	lifted := make(chan struct{})
	close(lifted)
	creates := runtime.Event{Type: "apply_start", Hook: &runtime.Hook{Action: "create"}}
	for name, row := range map[string]struct {
		writes             []error // each takes 300 ms
		event              runtime.Event
		isWrapped, restart bool
		lasts              time.Duration
		kills              bool
	}{
		"the write fails":           {writes: []error{io.EOF}, lasts: 300 * time.Millisecond, kills: true},
		"the write hangs":           {lasts: time.Second, kills: true},
		"the write is healthy":      {writes: []error{nil}, lasts: 300 * time.Millisecond},
		"behind a script":           {isWrapped: true, lasts: time.Second},
		"a change has begun":        {event: creates},
		"an action has begun":       {event: runtime.Event{Type: "action_start"}},
		"a large plan starts again": {restart: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, l := closedLatch()
			if !row.restart {
				h.stop.Request(io.EOF)
			}
			go func() {
				for _, err := range row.writes {
					time.Sleep(300 * time.Millisecond)
					write(l, err)
				}
			}()
			h.see(row.event, nil)
			began := time.Now()
			for range 2 { // the next line waits no more
				h.hold(lifted, func() bool { return !row.isWrapped })
			}
			if took := time.Since(began); took != row.lasts || (h.unrecorded != nil) != row.kills {
				t.Errorf("%s: it took %s, and was killed for %v", name, took, h.unrecorded)
			}
		})
	}
}
