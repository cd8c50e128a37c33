// Package event defines the events that a controller reports about an object, as values. [New]
// creates one; sending it is up to the caller.
package event

import (
	"fmt"

	"github.com/captf/captf-runner/runner/result"
)

// Reason is the reason of an event.
type Reason string

// The reasons. Those of the events that a runner sends about its own run are in docs/reference/library.md.
const (
	// JobSucceeded: a Job succeeded, and its outcome is recorded.
	JobSucceeded Reason = "JobSucceeded"
	// JobFailed: a Job failed, or needs the attention of a person.
	JobFailed Reason = "JobFailed"
	// JobInterrupted: a Job was stopped by something outside of it, such as an eviction, a cancel or its deadline.
	JobInterrupted Reason = "JobInterrupted"
	// ForceUnlocked: a Job was given the ID of a lock whose holder is dead.
	ForceUnlocked Reason = "ForceUnlocked"
	// StateLocked: the state's lock is held by someone other than the object's Jobs.
	StateLocked Reason = "StateLocked"
	// OwnerReferencesRepaired: chunks of the state that had lost their owner reference have it
	// again.
	OwnerReferencesRepaired Reason = "OwnerReferencesRepaired"
	// StateBackedUp: a new serial of the state was backed up.
	StateBackedUp Reason = "StateBackedUp"
	// StateBackupFailed: the state could not be backed up, because it cannot be read or has unexpectedly replaced
	// another state.
	StateBackupFailed Reason = "StateBackupFailed"
	// StateRescued: a run could not save its state to the backend. The message says where the state is now.
	StateRescued Reason = "StateRescued"
	// StateDeleted: the state was deleted after a destroy.
	StateDeleted Reason = "StateDeleted"
)

// The types of events, as in the Kubernetes API.
const (
	Normal  = "Normal"
	Warning = "Warning"
)

// maxMessage is the maximum length of a message in bytes. The API server rejects longer ones.
const maxMessage = 1024

// Event is an event about an object.
type Event struct {
	Type    string // Normal or Warning
	Reason  Reason
	Message string // at most 1024 bytes of plain text
}

// New returns an event with this reason and the type that goes with it. It cuts a message that is
// too long.
func New(reason Reason, format string, args ...any) Event {
	message := result.Cut(result.Plain(fmt.Sprintf(format, args...)), maxMessage)
	return Event{Type: reason.eventType(), Reason: reason, Message: message}
}

func (r Reason) eventType() string {
	switch r {
	case JobSucceeded, OwnerReferencesRepaired, StateBackedUp, StateDeleted:
		return Normal
	}
	return Warning
}
