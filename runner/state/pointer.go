package state

import (
	"bytes"
	"fmt"
)

const pointerPrefix = "captf: this state is kept in backend "

// Pointer returns the data that stands in the place of a state which its root keeps in another type
// of backend. It takes the state's own Secret, so an object can never have both, and it is not gzip,
// so a runtime or an older runner fails on it instead of starting with an empty state.
func Pointer(backend string) []byte { return []byte(pointerPrefix + backend) }

// CheckPointer returns an error with the reason [Elsewhere] if a chunk is a [Pointer].
func CheckPointer(chunk []byte) error {
	backend, ok := bytes.CutPrefix(chunk, []byte(pointerPrefix))
	if !ok {
		return nil
	}
	return &Error{Reason: Elsewhere, Err: fmt.Errorf("the state is in its root's own backend %.32q, not in Secrets", backend)}
}
