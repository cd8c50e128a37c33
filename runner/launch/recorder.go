package launch

import (
	"time"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// Recorder records what happens during passes. Its methods may be called concurrently.
// *metrics.Metrics implements it.
type Recorder interface {
	// JobEnded is called once for each Job, by the launcher that reports it in [Report.Booked]. r is nil if the Job
	// left no result. The parameter took is the time from the Job's creation to its end.
	JobEnded(o naming.Object, op naming.Op, r *result.Result, took time.Duration)
	// ForceUnlocked is called for each Job that was given the ID of a stale lock.
	ForceUnlocked(o naming.Object)
	// StateRead is called after each attempt to read a state. If the state does not exist yet, err
	// has the reason state.NotFound. sum is nil if the state cannot be read; for an encrypted state
	// it has no outputs.
	StateRead(o naming.Object, sum *state.Summary, err error)
	// BackedUp is called after each attempt to back up a state. made is false if there was a backup
	// already or if err is not nil.
	BackedUp(o naming.Object, made bool, err error)
	// Pruned is called with the number of backups that were removed, if any were.
	Pruned(o naming.Object, n int)
	// Waited is called for each pass that could not start what is due. The reason is one of this
	// package or a lease.Reason.
	Waited(o naming.Object, reason string)
}

// uncounted is the Recorder of a launcher without one.
type uncounted struct{}

func (uncounted) JobEnded(naming.Object, naming.Op, *result.Result, time.Duration) {}
func (uncounted) ForceUnlocked(naming.Object)                                      {}
func (uncounted) StateRead(naming.Object, *state.Summary, error)                   {}
func (uncounted) BackedUp(naming.Object, bool, error)                              {}
func (uncounted) Pruned(naming.Object, int)                                        {}
func (uncounted) Waited(naming.Object, string)                                     {}
