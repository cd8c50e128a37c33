package state

import (
	"errors"
	"fmt"

	"github.com/captf/captf-runner/runner/result"
)

const (
	// ConditionType is the type of the condition that says whether a state can be read and trusted.
	ConditionType = "StateReadable"
	// MaxMessage is the maximum length of a condition's message in bytes. The API server rejects a
	// status with a longer one.
	MaxMessage = 32768

	// reasonRead is the reason of a condition whose status is True.
	reasonRead = "StateRead"
)

// Condition is an object's StateReadable condition. A controller copies it into its own condition
// type.
type Condition struct {
	Type    string // always ConditionType
	Status  string // True, False or Unknown
	Reason  string // a Reason, or StateRead
	Message string // plain text of at most MaxMessage bytes; ends with a mark if it was cut
}

// Readable returns the condition for err, which comes from reading a state, from
// [Summary.CheckInputs] or from [LockedBy]. If err is nil, the status is True. If err has no
// [Reason], as an error of the API server, the status is Unknown and the reason is [Unavailable].
func Readable(err error) Condition {
	c := Condition{Type: ConditionType, Status: "True", Reason: reasonRead}
	if err == nil {
		return c
	}
	reason := ReasonOf(err)
	c.Status, c.Reason = reason.ConditionStatus(), string(reason)
	c.Message = result.Cut(result.Plain(err.Error()), MaxMessage)
	return c
}

// LockedBy returns an error with the reason [Locked]: the state's lock is held by someone other
// than the object's Jobs. The holder is described as by lock.Info.String, with the lock's ID,
// operation and time.
func LockedBy(holder string) error {
	return &Error{Reason: Locked, Err: fmt.Errorf("%s: wait for the holder, or make sure that it is dead and release the lock by its ID", holder)}
}

// CheckInputs checks that the state was made from the current inputs, whose hash is its argument. If not, it returns an
// error with the reason [WithoutInputsHash] or [InputsChanged].
func (s *Summary) CheckInputs(today string) error {
	switch s.InputsHash {
	case "":
		return &Error{Reason: WithoutInputsHash, Err: fmt.Errorf("the state has no annotation %s: apply, to make it known", AnnotationInputsHash)}
	case today:
		return nil
	case "partial": // launch.PartialInputs
		return &Error{Reason: InputsChanged, Err: errors.New("no complete apply has succeeded since the last change")}
	}
	return &Error{Reason: InputsChanged, Err: fmt.Errorf("the state was made from inputs %s, but the current ones are %s: apply them", s.InputsHash, today)}
}
