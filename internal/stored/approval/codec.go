package approval

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/captf/captf-runner/internal/stored/squeeze"
)

const (
	// Label marks the Secrets that [SecretName] and [PlanSecretName] name. Its value is the suffix of the state.
	Label = "captf.io/approvals"
	// CutOffLabel marks the Secret of a [Ledger] that may have interrupted updates, so that a list of stacks need not
	// read the other ledgers. Its value is the suffix of the state. Older runners do not set it.
	CutOffLabel = "captf.io/cut-off"
	// DataKey is the key of the gzipped JSON in the Secrets that [SecretName] and [PlanSecretName] name.
	DataKey = "json.gz"
)

// SecretName returns the name of the Secret with a state's [Ledger].
func SecretName(suffix string) string { return "captf-approvals-" + suffix }

// FileName returns the file with the [Ledger] of a run outside a cluster. base is the path of its journal, without the extension.
func FileName(base string) string { return base + ".approvals" }

// PlanSecretName returns the name of the Secret with the digests of the plan whose apply is unfinished.
func PlanSecretName(suffix string) string { return "captf-approved-plan-" + suffix }

// version is the version of the stored format. Raise it only if existing readers would misunderstand a new document.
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
	z := squeeze.NewWriter(&compressed)
	_ = json.NewEncoder(z).Encode(document[T]{version, content}) // cannot fail in memory, for these types
	_ = z.Close()
	return compressed.Bytes()
}

// Stored returns the stored form of the record, or nil if it is empty and needs no Secret.
func (r *Ledger) Stored() []byte {
	if len(r.Used) == 0 && r.Generation == 0 && r.Last == nil && len(r.CutOff) == 0 && len(r.Actions) == 0 && len(r.PlanNotes) == 0 && r.WriteOnly == nil &&
		r.Whereabouts.IsZero() {
		return nil
	}
	return Encode(r)
}

// HasCutOff reports whether a stored [Ledger] has interrupted updates. It does not decode the last apply's progress,
// which can be large.
func HasCutOff(data []byte) bool {
	record, _ := Decode[struct{ CutOff map[string]Update }](data)
	return len(record.CutOff) > 0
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
