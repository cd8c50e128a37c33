package tfstate

import (
	"io"

	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// Header identifies a version of a state. It is zero if there is no state.
type Header struct {
	Serial  uint64
	Lineage string
}

// maxHeader is how many bytes [ReadHeader] reads. Terraform and OpenTofu write the serial and the lineage within these
// first bytes, even in an encrypted state.
const maxHeader = 4 << 10

// ReadHeader reads the serial and the lineage from the start of a state. A field that it does not find there is zero.
func ReadHeader(state io.Reader) Header {
	s := jsonscan.New(io.LimitReader(state, maxHeader))
	// an error is expected, since the limit truncates most states
	e, _ := envelope.Read(s, func([]byte) error { return s.Skip() })
	return Header{Serial: e.Serial, Lineage: e.Lineage}
}
