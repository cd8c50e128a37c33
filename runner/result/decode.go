package result

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

var (
	// ErrEmpty is returned for an empty document: the runner never started, or was killed before
	// its first write.
	ErrEmpty = errors.New("result is empty: the runner wrote none")
	// ErrMalformed is returned for a document that is not a result: another program wrote it, or it was truncated.
	ErrMalformed = errors.New("result cannot be read")
)

// VersionError is returned for a document with another schema version than [Version].
type VersionError struct {
	// Version is the document's version, or 0 if it has none.
	Version int
}

// Error implements error.
func (e *VersionError) Error() string {
	return fmt.Sprintf("result has schema version %d, this program reads %d: use the captf release of the runner that wrote it", e.Version, Version)
}

// Decode parses a result in any [Dialect]. It ignores unknown fields and keeps unknown values. The
// error matches [ErrEmpty] or [ErrMalformed], or is a [*VersionError].
func Decode(doc []byte) (*Result, error) {
	if len(bytes.TrimSpace(doc)) == 0 {
		return nil, ErrEmpty
	}
	doc = swapHead(doc, unfinishedHead, finishedHead)
	// Check the version first: in another version a field may have another type.
	var head struct {
		Version int             `json:"version"`
		Error   json.RawMessage `json:"error"`
	}
	if err := json.Unmarshal(doc, &head); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if head.Version != Version {
		return nil, &VersionError{head.Version}
	}
	if head.Error == nil {
		// Every writer writes the key, if only as null. A document without it must not read as a
		// success.
		return nil, fmt.Errorf("%w: it has no error key", ErrMalformed)
	}
	var r Result
	if err := json.Unmarshal(doc, &r); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return &r, nil
}
