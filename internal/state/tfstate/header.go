package tfstate

import (
	"io"

	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// Header identifies a version of a state. It is zero if there is none.
type Header struct {
	Serial  uint64
	Lineage string
}

// maxHeader is within how many bytes a runtime writes both fields, even if it encrypts the rest.
const maxHeader = 4 << 10

// ReadHeader reads as much of the header as the start of a state has.
func ReadHeader(state io.Reader) Header {
	s := jsonscan.New(io.LimitReader(state, maxHeader))
	e, _ := envelope.Read(s, func([]byte) error { return s.Skip() }) // the limit cuts most states off
	return Header{Serial: e.Serial, Lineage: e.Lineage}
}
