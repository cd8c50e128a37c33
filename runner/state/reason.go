package state

import (
	"errors"
	"fmt"
)

// Reason says why a state cannot be read or trusted. Its value is the reason of the StateReadable
// condition. It is an error itself, so that errors.Is(err, state.NotFound) works for an [*Error].
type Reason string

// The reasons why a state cannot be read or trusted.
const (
	// NotFound: there is no state, and the object may never have been applied.
	NotFound Reason = "StateNotFound"
	// Lost: there is no state although the object has been applied.
	Lost Reason = "StateLost"
	// Replaced: the state has another lineage than the newest backup with resources, so it may have
	// been erased.
	Replaced Reason = "StateReplaced"
	// Inconsistent: the Secrets are not the chunks of one state.
	Inconsistent Reason = "StateInconsistent"
	// Corrupt: the data is not a state of version 4.
	Corrupt Reason = "StateCorrupt"
	// TooLarge: the state has more than [MaxSize] bytes. It may be sound, and newer than every backup.
	TooLarge Reason = "StateTooLarge"
	// Encrypted: OpenTofu encrypted the state.
	Encrypted Reason = "StateEncrypted"
	// WithoutInputsHash: the state does not say which inputs it was made from.
	WithoutInputsHash Reason = "StateWithoutInputsHash"
	// InputsChanged: the state was made from other inputs than the current ones.
	InputsChanged Reason = "InputsChanged"
	// Locked: the state's lock is held by someone other than the object's Jobs.
	Locked Reason = "StateLocked"
	// Mislabelled: a Secret of the state lacks a label by which the backend finds it. A runtime
	// would not see it, and would start with an empty state.
	Mislabelled Reason = "StateMislabelled"
	// Elsewhere: the root keeps the state in a backend of its own, and the Secret is only a [Pointer].
	Elsewhere Reason = "StateElsewhere"
	// Unavailable: the API server did not answer, or answered with an error.
	Unavailable Reason = "StateUnavailable"
)

// Error implements error.
func (r Reason) Error() string { return string(r) }

// ConditionStatus returns the status of the StateReadable condition for a state that cannot be read
// for this reason: Unknown for [NotFound] and [Unavailable], otherwise False.
func (r Reason) ConditionStatus() string {
	if r == NotFound || r == Unavailable {
		return "Unknown"
	}
	return "False"
}

// Error is the error for a state that cannot be read or trusted. It matches its Reason with
// errors.Is.
type Error struct {
	Reason Reason
	// Secret is the name of the Secret at fault. It is empty if the error concerns the whole state.
	Secret string
	Err    error
}

// Error implements error.
func (e *Error) Error() string {
	if e.Secret == "" {
		return fmt.Sprintf("%s: %v", e.Reason, e.Err)
	}
	return fmt.Sprintf("%s: secret %s: %v", e.Reason, e.Secret, e.Err)
}

// ReasonOf returns the reason of err. It is [Unavailable] if err has none, as an error of the API
// server, and empty if err is nil.
func ReasonOf(err error) Reason {
	if err == nil {
		return ""
	}
	if e := (*Error)(nil); errors.As(err, &e) {
		return e.Reason
	}
	return Unavailable
}

// Unwrap returns the reason and the cause.
func (e *Error) Unwrap() []error { return []error{e.Reason, e.Err} }

func inconsistent(secret, format string, args ...any) error {
	return &Error{Reason: Inconsistent, Secret: secret, Err: fmt.Errorf(format, args...)}
}

func corrupt(format string, args ...any) error {
	return &Error{Reason: Corrupt, Err: fmt.Errorf(format, args...)}
}

// Damaged reports whether err says that the Secrets do not form an intact state. They also look
// like that while Terraform writes several chunks.
func Damaged(err error) bool { return errors.Is(err, Inconsistent) || errors.Is(err, Corrupt) }
