package recovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// needsJournal reports whether the run must not go on without having read the journal. An apply could create again what
// a killed one has made, and a destroy would leave that behind.
func (r *Recovery) needsJournal() bool {
	return r.mayAsk() && (r.Op == naming.Apply || r.Op == naming.Destroy)
}

// read returns the journal. A run that does not need it goes on with an empty one if it lacks the right.
func (r *Recovery) read(ctx context.Context) (journal.Journal, error) {
	if r.Recorder.Journal == nil {
		return journal.Journal{}, nil
	}
	j, err := r.readPatiently(ctx)
	if failure.ReasonOf(err) == result.ReasonRBAC && r.needsJournal() {
		return j, r.unread(err)
	}
	return j, r.tolerate(err)
}

// Pending reports whether the journal has anything to recover. It does not wait for the lock. Unlike
// [Recovery.Recover], it always returns an error if the account may not read the journal.
func (r *Recovery) Pending(ctx context.Context) (bool, error) {
	j, err := r.readPatiently(ctx)
	switch {
	case failure.ReasonOf(err) != result.ReasonRBAC:
		err = r.tolerate(err)
	case r.needsJournal():
		err = r.unread(err)
	}
	return j.Pending(), err
}

// unread returns the failure of a run that needs the journal, and has been refused.
func (r *Recovery) unread(refusal error) error {
	if r.Steps.Stop.Cause() != nil { // the refusal might have ended
		return failure.Interrupted(r.Steps.Stop, step.Recover, "the step was interrupted")
	}
	return failure.New(result.ReasonRBAC, step.Recover, fmt.Errorf("nothing was changed, because the run cannot tell what an earlier one has created: %w: "+
		"let the Job's ServiceAccount get that Secret, or give --on-unknown=continue", refusal))
}

func (r *Recovery) readPatiently(ctx context.Context) (journal.Journal, error) {
	for began := time.Now(); ; {
		reading, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
		j, err := r.Recorder.Journal.Read(reading)
		cancel()
		_, isFile := r.Recorder.Journal.Store.(journal.File)
		mayPass := err != nil && !errors.Is(err, journal.ErrUnreadable) && !isFile
		if !mayPass || !r.needsJournal() || time.Since(began) >= step.RefusalTime || !timeout.Pause(ctx, r.Steps.Stop, time.Second) {
			return j, err
		}
	}
}
