package statesrv

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/captf/captf-runner/internal/state/envelope"
)

const maxLineage = 256

// Document is what the server needs to know about the bytes of a state.
type Document struct {
	// Serial counts the writes of one lineage.
	Serial uint64
	// Lineage tells unrelated states apart. It is empty only for an encrypted state that does not show its serial and
	// lineage. The server cannot check the order of the writes of such a state.
	Lineage string
	// Opaque means that the client has encrypted the state.
	Opaque bool
}

// ParseDocument parses a state: a JSON object that is either a state of version 4 with serial and
// lineage, or an encrypted state. For anything else it returns a [Refusal] with status 400, so that
// an arbitrary document is never stored as a state.
func ParseDocument(body []byte) (Document, error) {
	e, err := envelope.Parse(body)
	switch {
	case len(body) == 0:
		return Document{}, badRequest("the body is empty: an empty state is never stored")
	case err != nil && isLockInfo(body):
		return Document{}, badRequest("the body is a lock, not a state: append /lock to the lock and unlock addresses, or use the methods LOCK and UNLOCK")
	case err != nil:
		return Document{}, badRequest("the body is not a state: %v", err)
	case len(e.Lineage) > maxLineage:
		return Document{}, badRequest("the state's lineage is longer than %d bytes", maxLineage)
	case e.Encrypted() && (!e.HasSerial || e.Lineage == ""):
		return Document{Opaque: true}, nil
	case e.Encrypted():
	case e.Version == 0:
		return Document{}, badRequest("the body is not a state: it has no version")
	case e.Version != envelope.Version:
		return Document{}, badRequest("the body is a state of version %d; only version %d is stored", e.Version, envelope.Version)
	case !e.HasSerial:
		return Document{}, badRequest("the body is not a state: it has no serial")
	case e.Lineage == "":
		return Document{}, badRequest("the body is not a state: it has no lineage")
	}
	return Document{Serial: e.Serial, Lineage: e.Lineage, Opaque: e.Encrypted()}, nil
}

func isLockInfo(body []byte) bool {
	l, err := ParseLockInfo(body)
	return err == nil && l.Operation != ""
}

// digestOf returns the digest of a version's bytes.
func digestOf(body []byte) string {
	sum := sha256.Sum256(body)
	return digestText(sum[:])
}

// digestText formats a digest as in a version's entry.
func digestText(sum []byte) string { return "sha256:" + hex.EncodeToString(sum) }
