package step

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

const (
	// RefusalTime is how long a run repeats a refused request for a record that it needs. An API server that is starting
	// first gives no answer, and then refuses every request.
	RefusalTime = 20 * time.Second
	// outageTime is how long a command that has changed nothing waits for a record. It then fails.
	outageTime = 2 * time.Minute
	// midwayTime is how long a command that has changed something waits. It then goes on, because one of its own later
	// steps may be what mends the writes, as with a webhook whose server is yet to be created.
	midwayTime = time.Minute
	// lastWriteTime is how long a command that has changed nothing still waits for a record at a stop. If the write
	// succeeds, the runtime can end by itself, which releases its lock on every backend.
	lastWriteTime = time.Second
)

var errSlowWrite = errors.New("the write got no answer")

// patience returns how long a command waits for a record whose last write has failed like this, or not at all.
func patience(failed error, hasChanged bool) time.Duration {
	switch reason := failure.ReasonOf(failed); {
	case errors.As(failed, new(*fs.PathError)): // a disk does not mend itself
		return 0
	case reason == result.ReasonRBAC, reason == result.ReasonQuota:
		return RefusalTime
	case hasChanged:
		return midwayTime
	}
	return outageTime
}

// holding makes one command wait for its latches.
type holding struct {
	latches    []*Latch
	console    *console.Console
	stop       *runtime.Stop
	hasChanged atomic.Bool
	hasTold    bool
	unrecorded error // why the command was killed before its first change, or nil
}

func (h *holding) see(e runtime.Event, _ *runtime.Output) {
	if e.ChangesResource() || e.Type == "action_start" {
		h.hasChanged.Store(true)
	}
}

// hold is a [runtime.Hold].
func (h *holding) hold(lifted <-chan struct{}, kill func() bool) {
	for _, l := range h.latches {
		if h.unrecorded != nil {
			return
		}
		switch isLifted, err := h.await(l, lifted); {
		case err == nil:
		case !h.hasChanged.Load() && kill(): // also at a stop, before which the runtime would begin its first changes
			h.unrecorded = err
		case isLifted:
			l.lift() // so that the next line does not wait again
		default:
			l.lift()
			h.console.Warn("the run goes on although it cannot record its changes, so a kill could now create something twice", "error", err)
		}
	}
}

// await returns an error if a latch has stayed closed for too long, or if the hold is lifted and the record is missing.
func (h *holding) await(l *Latch, lifted <-chan struct{}) (isLifted bool, _ error) {
	for began := time.Now(); ; {
		isOpen, failed := l.IsOpen()
		if isOpen {
			return false, nil
		}
		select {
		case <-lifted:
			return true, h.awaitLastWrite(l, failed)
		default:
		}
		left := patience(failed, h.hasChanged.Load()) - time.Since(began)
		if left <= 0 {
			return false, cmp.Or(failed, errSlowWrite)
		}
		if failed != nil && !h.hasTold {
			h.hasTold = true
			h.console.Info("no further change begins until the run can record it")
		}
		select {
		case <-l.news:
		case <-time.After(left):
		case <-lifted:
		}
	}
}

// awaitLastWrite is called if the hold is lifted while a latch is still closed. It returns why the record may not be stored,
// or nil. At a stop, a write that hangs is as bad as one that fails: the first changes would begin without a record.
func (h *holding) awaitLastWrite(l *Latch, failed error) error {
	if h.hasChanged.Load() || h.stop.Cause() == nil {
		return failed
	}
	for over := time.After(lastWriteTime); failed == nil; {
		select {
		case <-l.news:
		case <-over:
			return errSlowWrite
		}
		var isOpen bool
		if isOpen, failed = l.IsOpen(); isOpen {
			return nil
		}
	}
	return failed
}

// asUnrecorded returns the failure of a command that was killed because its first record could not be written.
func (o Outcome) asUnrecorded() *failure.Error {
	f := failure.Request(o.Name, o.unrecorded)
	if failure.DiskFull(o.unrecorded) {
		f = failure.New(result.ReasonDisk, o.Name, o.unrecorded)
	}
	remedy := map[result.Reason]string{result.ReasonRBAC: "give it that right", result.ReasonQuota: "raise the quota", result.ReasonDisk: "make room"}[f.Reason]
	return failure.New(f.Reason, o.Name, fmt.Errorf("nothing was changed, because the run cannot record its changes: %s, "+
		"or give --on-unknown=continue, with which a kill can create something twice: %w", cmp.Or(remedy, "try again"), o.unrecorded))
}
