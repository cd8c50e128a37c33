package statesrv

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// The limits of the lock info that clients send, in bytes.
const (
	maxLockBody = 64 << 10
	maxLockID   = 256
	maxField    = 256 // the length to which a field is cut when it is copied into a version or an event
)

// LockInfo is the lock info that a client sends. It is stored and returned exactly as it was sent,
// including unknown fields.
type LockInfo struct {
	ID        string
	Operation string
	Info      string
	Who       string
	Version   string
	Created   string // the time as the client has sent it; usually RFC 3339
	Path      string

	raw json.RawMessage
}

// lockFields is LockInfo without its methods.
type lockFields struct {
	ID, Operation, Info, Who, Version string
	// Created is omitted if empty, because clients cannot parse an empty time.
	Created string `json:",omitempty"`
	Path    string
}

// ParseLockInfo parses the body of a LOCK request. It returns a [Refusal] if the body is too long
// (413), or if it is empty, not an object, or has no valid ID (400).
func ParseLockInfo(body []byte) (LockInfo, error) {
	var l LockInfo
	switch {
	case len(body) > maxLockBody:
		return l, &Refusal{Status: http.StatusRequestEntityTooLarge,
			Message: fmt.Sprintf("the lock record is longer than %d bytes", maxLockBody)}
	case len(bytes.TrimSpace(body)) == 0:
		return l, badRequest("the lock record is empty: send an object with an ID")
	}
	if err := json.Unmarshal(body, &l); err != nil {
		return l, badRequest("the lock record is no JSON object of strings: %v", err)
	}
	return l, checkLockID(l.ID)
}

// checkCreated returns a [Refusal] if the field Created in a lock info is not a valid time. Other clients get this lock
// info when they find the state locked. If they could not parse it, they would neither wait nor say who holds the lock.
func checkCreated(body []byte) error {
	var record struct{ Created *time.Time }
	if err := json.Unmarshal(body, &record); err != nil {
		return badRequest("the lock record's Created is no time, which clients could not read: %v", err)
	}
	return nil
}

func checkLockID(id string) error {
	switch {
	case id == "":
		return badRequest("the lock record has no ID")
	case len(id) > maxLockID:
		return badRequest("the lock ID is longer than %d bytes", maxLockID)
	}
	return nil
}

// UnmarshalJSON parses a lock info, and keeps its original bytes for [LockInfo.MarshalJSON].
func (l *LockInfo) UnmarshalJSON(data []byte) error {
	if !bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
		return fmt.Errorf("want an object")
	}
	var f lockFields
	if err := json.Unmarshal(data, &f); err != nil {
		return err
	}
	*l = LockInfo{f.ID, f.Operation, f.Info, f.Who, f.Version, f.Created, f.Path, bytes.Clone(data)}
	return nil
}

// MarshalJSON returns the lock info as it was sent.
func (l LockInfo) MarshalJSON() ([]byte, error) {
	if l.raw != nil {
		return l.raw, nil
	}
	return encode(lockFields{l.ID, l.Operation, l.Info, l.Who, l.Version, l.Created, l.Path})
}

// onlyID reports whether the lock info has nothing but an ID, as OpenTofu's force-unlock sends it. That request does
// not come from the holder, but from someone who knows the ID. It goes by Operation, Who and Created. Empty fields and
// Go's zero time count as absent, since OpenTofu sends them too.
func (l LockInfo) onlyID() bool {
	created, err := time.Parse(time.RFC3339, l.Created)
	return l.Operation == "" && l.Who == "" && (l.Created == "" || err == nil && created.IsZero())
}

// Lock is a lock that is held.
type Lock struct {
	Info LockInfo `json:"info"`
	// Since is when it was granted, by the server's clock.
	Since time.Time `json:"since"`
	// By is the caller that has taken the lock.
	By Caller `json:"by"`
}

// String describes the lock and its holder for messages.
func (l *Lock) String() string {
	return fmt.Sprintf("lock %q, held by %s for %s since %s", l.Info.ID,
		orUnknown(l.Info.Who), orUnknown(l.Info.Operation), l.Since.UTC().Format(time.RFC3339))
}

func orUnknown(s string) string {
	if s == "" {
		return "unknown"
	}
	return fmt.Sprintf("%q", s)
}

// clip shortens a client's text to maxField bytes, for the records that keep it.
func clip(s string) string {
	if len(s) <= maxField {
		return s
	}
	return strings.ToValidUTF8(s[:maxField-3], "") + "..."
}

// encode is json.Marshal without escaping for HTML.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	err := encodeTo(&b, v)
	return b.Bytes(), err
}

// encodeTo writes what encode returns.
func encodeTo(b *bytes.Buffer, v any) error {
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return err
	}
	b.Truncate(b.Len() - len("\n"))
	return nil
}
