package push

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/state"
)

// File is a state that can be pushed.
type File struct {
	*state.Summary
	Encrypted bool

	plain, compressed []byte
}

// NewFile checks the content of a state file, and compresses it for the kubernetes backend. The parameter split is
// true if the stack's runtime can read a state from several Secrets, as Terraform can and OpenTofu cannot.
func NewFile(plain []byte, split bool) (File, error) {
	sum, err := state.ReadJSON(bytes.NewReader(plain))
	switch {
	case sum == nil:
		return File{}, fmt.Errorf("%w: give a terraform.tfstate, or what state pull prints", err)
	case sum.Lineage == "":
		return File{}, errors.New("it has no lineage, so no runtime has saved it: give a terraform.tfstate, or what state pull prints")
	}
	f := File{Summary: sum, Encrypted: errors.Is(err, state.Encrypted), plain: plain, compressed: tfstate.Compress(plain)}
	f.CompressedSize = int64(len(f.compressed))
	f.Chunks = (len(f.compressed) + state.ChunkSize - 1) / state.ChunkSize
	switch {
	case f.Chunks > state.MaxChunks || f.Chunks > 1 && f.Encrypted:
		return File{}, fmt.Errorf("it has %d bytes when compressed, which is more than Secrets hold of such a state: keep it in another backend", f.CompressedSize)
	case f.Chunks > 1 && !split:
		return File{}, fmt.Errorf("it needs %d Secrets, and OpenTofu reads only one: keep it in another backend, "+
			"or give --runtime terraform if its Jobs run Terraform 1.6 or later", f.Chunks)
	}
	return f, nil
}

// SizeWarning returns a warning if the state is close to the size that OpenTofu can save, and otherwise "".
func (f File) SizeWarning() string { return tfstate.SizeWarning(f.compressed) }
