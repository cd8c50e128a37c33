package approval

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

const (
	// Label marks both Secrets. Its value is the suffix of the state.
	Label = "captf.io/approvals"
	// DataKey is the key of the document in either Secret.
	DataKey = "json.gz"
)

// SecretName returns the name of the Secret with a state's [Ledger].
func SecretName(suffix string) string { return "captf-approvals-" + suffix }

// PlanSecretName returns the name of the Secret with the digests of the plan whose apply is unfinished.
func PlanSecretName(suffix string) string { return "captf-approved-plan-" + suffix }

// version changes only if a reader of today would misunderstand a document.
const version = 1

// maxSize limits a document's JSON, in bytes.
const maxSize = 64 << 20

// ErrUnreadable means that a document is damaged, or has a later version.
var ErrUnreadable = errors.New("it cannot be read")

type document[T any] struct {
	Version int `json:"version"`
	Content T   `json:"content"`
}

// Encode returns the stored form of a record, or of the digests of a plan.
func Encode[T any](content T) []byte {
	var compressed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&compressed, gzip.BestSpeed)
	_ = json.NewEncoder(z).Encode(document[T]{version, content}) // cannot fail in memory, for these types
	_ = z.Close()
	return compressed.Bytes()
}

// Decode is the inverse of [Encode]. Empty data gives the zero value. The error matches [ErrUnreadable].
func Decode[T any](data []byte) (T, error) {
	var none T
	if len(data) == 0 {
		return none, nil
	}
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return none, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	plain, err := io.ReadAll(io.LimitReader(z, maxSize))
	if err != nil {
		return none, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	var doc document[T]
	if err := json.Unmarshal(plain, &doc); err != nil {
		return none, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if doc.Version != version {
		return none, fmt.Errorf("%w: it has version %d, and this program reads version %d", ErrUnreadable, doc.Version, version)
	}
	return doc.Content, nil
}
