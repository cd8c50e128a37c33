package state

import (
	"bytes"
	"fmt"
)

const pointerPrefix = "captf: this state is kept in backend "

// Pointer returns the data to store in a state's Secret if the root module keeps the real state in another type of
// backend. The pointer occupies the state's own Secret, so an object can never have both. It is not gzip, so a runtime
// or an older runner fails on it instead of starting with an empty state.
func Pointer(backend string) []byte { return []byte(pointerPrefix + backend) }

// CheckPointer returns an error with the reason [Elsewhere] if a chunk is a [Pointer].
func CheckPointer(chunk []byte) error {
	backend, ok := bytes.CutPrefix(chunk, []byte(pointerPrefix))
	if !ok {
		return nil
	}
	return &Error{Reason: Elsewhere, Err: fmt.Errorf("the state is in its root's own backend %.32q, not in Secrets", backend)}
}
