// Package envelope reads the top-level fields that say what a state is. Serial and lineage are
// readable even if OpenTofu has encrypted the rest. It also recognises the envelope of a value of a dynamic type.
package envelope

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// Version is the only version of the state format whose content this module reads.
const Version = 4

// Envelope holds the top-level fields that identify a state. A field that the state lacks has its zero value.
type Envelope struct {
	Version    uint64 // the version of the state format; an encrypted state does not show it
	Tool       string // the version of the runtime that wrote the state
	Serial     uint64
	Lineage    string
	Encryption string // the version of OpenTofu's format for encrypted states

	// HasSerial and HasLineage are true if the state has the field with a value other than null. A state that was never
	// saved has both fields, as 0 and "".
	HasSerial, HasLineage bool
}

// Encrypted reports whether OpenTofu has encrypted the state. Like OpenTofu, it goes by encryption_version alone, and
// ignores encrypted_data.
func (e Envelope) Encrypted() bool { return e.Encryption != "" }

// Check returns an error unless the state has the known version or is encrypted.
func (e Envelope) Check() error {
	switch {
	case e.Encrypted(), e.Version == Version:
		return nil
	case e.Version == 0:
		return errors.New("it has no version")
	}
	return fmt.Errorf("it has version %d, this program reads %d", e.Version, Version)
}

// Parse is like [Read], for a state in memory. Of the fields outside the envelope, it only checks that they are valid
// JSON.
func Parse(state []byte) (Envelope, error) {
	s := jsonscan.Of(state)
	return Read(s, func([]byte) error { return s.Skip() })
}

// Read reads a whole state. For each top-level key that is not part of the envelope, it calls the function other, which
// must read the key's value. With an error, Read returns the fields that it could read.
//
// It follows the rules of encoding/json, as Terraform does. The case of a key does not matter. If a key is repeated,
// its last value that is not null counts. After a value of the wrong type, Read continues, and returns the error at the
// end.
func Read(s *jsonscan.Scanner, other func(key []byte) error) (Envelope, error) {
	var e Envelope
	var wrongType error
	err := s.Object(func(key []byte) error {
		field := e.field(string(key), s.Peek() != 'n')
		if field == nil {
			return other(key)
		}
		err := s.Decode(field)
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			wrongType = fmt.Errorf("its %s: a state has no %s there", key, wrong.Value)
			return nil
		}
		return err
	})
	if err == nil {
		err = s.End()
	}
	return e, cmp.Or(err, wrongType)
}

// field returns a pointer to the field for a key, or nil. It notes whether the field gets a value.
func (e *Envelope) field(key string, hasValue bool) any {
	switch {
	case strings.EqualFold(key, "version"):
		return &e.Version
	case strings.EqualFold(key, "terraform_version"):
		return &e.Tool
	case strings.EqualFold(key, "serial"):
		e.HasSerial = e.HasSerial || hasValue
		return &e.Serial
	case strings.EqualFold(key, "lineage"):
		e.HasLineage = e.HasLineage || hasValue
		return &e.Lineage
	case strings.EqualFold(key, "encryption_version"):
		return &e.Encryption
	}
	return nil
}
