package runtime

import (
	"bytes"

	"github.com/captf/captf-runner/internal/state/envelope"
)

// dump extracts a state from the output of a runtime. A runtime that can save its state neither in
// the backend nor in a file prints it: as one line of its -json output (see Event.State), or else
// as an indented JSON document. The latter contains every secret, so none of its lines may reach a
// log.
type dump struct {
	text  func(line []byte) // receives the lines of a document that was not a state
	state func(document []byte)

	document []byte
	inside   bool
}

// take reports whether the line belongs to a document. A document starts with a line that is just
// an opening brace, and ends with one that is just a closing brace.
func (d *dump) take(line []byte) bool {
	if !d.inside && string(line) != "{" {
		return false
	}
	d.inside = true
	if len(d.document) < maxWhole {
		d.document = append(append(d.document, line...), '\n')
	}
	if string(line) == "}" {
		d.flush()
	}
	return true
}

// flush ends the current document, and passes it on as a state or as text. If the runtime was killed while it printed a
// state, the incomplete state is replaced by a note, because it contains secrets.
func (d *dump) flush() {
	document := d.document
	d.document, d.inside = nil, false
	switch {
	case len(document) == 0:
	case isState(document):
		d.state(document)
	case bytes.Contains(document, []byte(`"lineage":`)):
		d.text([]byte("(part of a state, not shown)"))
	default:
		for line := range bytes.Lines(document) {
			d.text(bytes.TrimSuffix(line, []byte("\n")))
		}
	}
}

// isState reports whether a document is a state, encrypted or not. The lineage of a state that was
// never saved is empty.
func isState(document []byte) bool {
	e, err := envelope.Parse(document)
	return err == nil && (e.Encrypted() || e.Version > 0 && e.HasLineage && e.HasSerial)
}
