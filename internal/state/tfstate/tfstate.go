// Package tfstate reads what the runner has to know of a state file, and edits one for recovery.
// It does no I/O.
package tfstate

import (
	"cmp"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/stored/squeeze"
)

// File is the content of a state file, with the facts that [Parse] has read from it.
type File struct {
	Bytes     []byte
	Serial    uint64
	Lineage   string
	Encrypted bool
	Empty     bool // the state is known to have no resources or data sources
	// Instances has the managed resources by address. It is nil if they cannot be read: the state is
	// encrypted, or not a valid one of version 4.
	Instances map[string][]Instance
}

// Instance is an object in a state.
type Instance struct {
	ID      string // the object's id attribute, or else its name, as Terraform's output shows it
	Deposed bool
	Tainted bool
	// CreatesFirst is the state's create_before_destroy. Terraform also sets it if a dependent resource has that
	// setting.
	CreatesFirst bool
}

// Parse reads a state. It returns false if data is not a state, for example because it is truncated. It accepts any
// format version, since even a state that the runner does not understand must be saved.
func Parse(data []byte) (File, bool) {
	e, err := envelope.Parse(data)
	if err != nil && !json.Valid(data) {
		return File{Bytes: data}, false
	}
	f := File{Bytes: data, Serial: e.Serial, Lineage: e.Lineage, Encrypted: e.Encrypted()}
	var doc struct {
		Resources []struct {
			Module, Mode, Type, Name string
			Instances                []struct {
				IndexKey     json.RawMessage `json:"index_key"`
				CreatesFirst bool            `json:"create_before_destroy"`
				Deposed      string
				Status       text
				Attributes   struct{ ID, Name text }
			}
		}
	}
	if err != nil || f.Encrypted || e.Version != envelope.Version || json.Unmarshal(data, &doc) != nil {
		return f, f.Encrypted || e.Version > 0
	}
	f.Instances, f.Empty = map[string][]Instance{}, len(doc.Resources) == 0
	for _, r := range doc.Resources {
		if r.Mode == "data" {
			continue
		}
		for _, i := range r.Instances {
			at := address.Instance(address.Resource(r.Module, r.Mode, r.Type, r.Name), i.IndexKey)
			id := cmp.Or(i.Attributes.ID, i.Attributes.Name)
			f.Instances[at] = append(f.Instances[at], Instance{
				ID: string(id), Deposed: i.Deposed != "", Tainted: i.Status == tainted, CreatesFirst: i.CreatesFirst,
			})
		}
	}
	return f, true
}

// text decodes a JSON string, and stays empty, without an error, for a value of any other type.
type text string

func (t *text) UnmarshalJSON(data []byte) error {
	_ = json.Unmarshal(data, (*string)(t))
	return nil
}

// Has reports whether there is an object with this ID at address. If id is empty, any object at address counts.
func (f File) Has(address, id string) bool {
	return slices.ContainsFunc(f.Instances[address], func(i Instance) bool { return id == "" || i.ID == id })
}

// Current returns the ID of the object at address that is not deposed, if there is one.
func (f File) Current(address string) (id string, ok bool) {
	for _, i := range f.Instances[address] {
		if !i.Deposed {
			return i.ID, true
		}
	}
	return "", false
}

// tainted is the status of an object that the next apply replaces.
const tainted = "tainted"

// Tainted reports whether the current object at address is tainted.
func (f File) Tainted(address string) bool {
	return slices.ContainsFunc(f.Instances[address], func(i Instance) bool { return !i.Deposed && i.Tainted })
}

// CreatesFirst reports whether the current object at address is marked create_before_destroy.
func (f File) CreatesFirst(address string) bool {
	return slices.ContainsFunc(f.Instances[address], func(i Instance) bool { return !i.Deposed && i.CreatesFirst })
}

// HasDeposed reports whether address has a deposed object, which is one that is replaced but not yet deleted.
func (f File) HasDeposed(address string) bool {
	return slices.ContainsFunc(f.Instances[address], func(i Instance) bool { return i.Deposed })
}

// Objects returns the number of managed objects, deposed ones included.
func (f File) Objects() (n int) {
	for _, instances := range f.Instances {
		n += len(instances)
	}
	return n
}

// WithLineage returns the state with a new random lineage if it has none, as a state that was never in a backend does.
// Terraform would push a state without a lineage over any other state. An encrypted state is returned unchanged.
func (f File) WithLineage() File {
	var fields map[string]json.RawMessage
	if f.Lineage != "" || f.Encrypted || json.Unmarshal(f.Bytes, &fields) != nil {
		return f
	}
	f.Lineage = NewUUID()
	fields["lineage"], _ = json.Marshal(f.Lineage)
	f.Bytes, _ = json.Marshal(fields) // cannot fail for what was just read
	return f
}

// NewUUID returns a random UUID, like those of the runtimes.
func NewUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// SameContent reports whether two states have the same resources and outputs. It is false for states without resources.
// It ignores the serials, because a pushed state gets a new one, and the lineages, because one of the states may have
// had none.
func SameContent(one, other []byte) bool {
	var a, b struct {
		Resources []any
		Outputs   map[string]any
	}
	return json.Unmarshal(one, &a) == nil && json.Unmarshal(other, &b) == nil && len(a.Resources) > 0 && reflect.DeepEqual(a, b)
}

// Digest returns the SHA-256 of the state in hex.
func (f File) Digest() string { return fmt.Sprintf("%x", sha256.Sum256(f.Bytes)) }

// Compress gzips a state for the kubernetes backend, so that it fits into one Secret if it can.
func Compress(state []byte) []byte { return squeeze.Fit(squeeze.Bytes(state), squeeze.SecretSize) }

// maxState is the maximum size of a decompressed state in bytes.
const maxState = 64 << 20

// Decompress returns the state in a gzip stream. It reads only the first gzip member, because what follows it is a
// leftover chunk of an earlier, larger state.
func Decompress(compressed io.Reader) ([]byte, error) {
	z, err := gzip.NewReader(compressed)
	if err != nil {
		return nil, fmt.Errorf("chunks are not gzip: %w", err)
	}
	z.Multistream(false)
	state, err := io.ReadAll(io.LimitReader(z, maxState+1))
	if err != nil {
		return nil, fmt.Errorf("chunks are damaged: %w", err)
	}
	if len(state) > maxState {
		return nil, fmt.Errorf("state is larger than %d MiB", maxState>>20)
	}
	return state, nil
}
