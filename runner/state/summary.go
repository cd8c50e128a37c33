package state

import (
	"encoding/json"
	"io"

	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// Summary describes a state without its resources.
type Summary struct {
	Serial  uint64
	Lineage string
	// TerraformVersion is the version of the program that wrote the state. It does not tell whether
	// that was Terraform or OpenTofu.
	TerraformVersion string
	// Outputs are the root outputs by name.
	Outputs map[string]Output
	// Resources is the number of managed resources. A resource with count or for_each counts once;
	// data sources do not count.
	Resources int
	// Instances is the number of instances of the managed resources.
	Instances int
	// Size is the size of the decompressed state in bytes.
	Size int64
	// CompressedSize is the size of the compressed state in bytes, without chunks left behind when
	// the state shrank. It is 0 for a state that is not in Secrets.
	CompressedSize int64
	// Chunks is the number of Secrets, including any left behind when the state shrank.
	Chunks int
	// InputsHash is the value of [AnnotationInputsHash] on the base Secret, empty if there is none.
	InputsHash string
}

// Output is a root output. Value and Type are the JSON text from the state.
type Output struct {
	Value     json.RawMessage
	Type      json.RawMessage
	Sensitive bool
}

// ReadJSON returns a summary of an uncompressed state. The error has the reason [Corrupt],
// [TooLarge] or [Encrypted], or is that of r. For an encrypted state ReadJSON also returns a summary, without
// outputs and resources.
func ReadJSON(r io.Reader) (*Summary, error) {
	d := document{s: jsonscan.New(&bounded{r: r, left: MaxSize})}
	if err := d.read(); err != nil {
		return nil, err
	}
	if err := d.Check(); err != nil {
		return nil, corrupt("%w", err)
	}
	sum := &Summary{Serial: d.Serial, Lineage: d.Lineage, TerraformVersion: d.Tool, Size: d.s.Offset()}
	if d.Encrypted() {
		return sum, &Error{Reason: Encrypted, Err: errEncrypted}
	}
	sum.Outputs, sum.Resources, sum.Instances = d.outputs, d.resources, d.instances
	return sum, nil
}
