package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"

	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
)

var errEncrypted = errors.New("OpenTofu encrypted it: serial and lineage are readable, outputs are not")

// document collects the parts of a state that go into its summary. If a key occurs twice, the last
// one counts, as it does for the runtimes.
type document struct {
	s           *jsonscan.Scanner
	skipOutputs bool // do not keep the outputs, which are the only part that takes memory

	envelope.Envelope
	outputs   map[string]Output
	resources int
	instances int
}

// read reads the whole state. The error is that of the reader, or has the reason [Corrupt].
func (d *document) read() (err error) {
	if d.Envelope, err = envelope.Read(d.s, d.member); err != nil {
		return cmp.Or(d.s.ReadErr(), corrupt("it is not the JSON of a state: %w", err))
	}
	return nil
}

// member reads the value of a top-level key.
func (d *document) member(key []byte) error {
	switch {
	case string(key) == "outputs" && !d.skipOutputs:
		d.outputs = map[string]Output{}
		return d.s.Object(d.output)
	case string(key) == "resources":
		d.resources, d.instances = 0, 0
		return d.s.Array(d.resource)
	}
	return d.s.Skip()
}

// output reads a root output.
func (d *document) output(key []byte) error {
	name := string(key)
	var o Output
	err := d.s.Object(func(key []byte) (err error) {
		switch string(key) {
		case "value":
			o.Value, err = d.raw()
		case "type":
			o.Type, err = d.raw()
		case "sensitive":
			o.Sensitive = false
			err = d.s.Decode(&o.Sensitive)
		default:
			err = d.s.Skip()
		}
		return err
	})
	d.outputs[name] = o
	return err
}

// raw reads a value and returns a copy of its JSON text.
func (d *document) raw() (json.RawMessage, error) {
	text, err := d.s.Text()
	return bytes.Clone(text), err
}

// resource reads an element of resources and counts it if it is managed.
func (d *document) resource() error {
	managed, instances := false, 0
	err := d.s.Object(func(key []byte) error {
		if string(key) == "instances" && d.s.Peek() == '[' {
			return d.s.Array(func() error { instances++; return d.s.Skip() })
		}
		if string(key) != "mode" {
			return d.s.Skip()
		}
		mode, err := d.s.Text()
		managed = string(mode) == `"managed"`
		return err
	})
	if managed {
		d.resources++
		d.instances += instances
	}
	return err
}
