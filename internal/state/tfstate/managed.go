package tfstate

import (
	"io"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// Managed has the resources of a state. With the zero value nothing is known about them.
type Managed struct {
	Addresses []string // without keys
	Complete  bool     // there are no others
}

// ReadManaged reads as many of the managed resources as the start of a state has.
func ReadManaged(state io.Reader) (m Managed) {
	s := jsonscan.New(state)
	resource := func() error {
		var module, mode, kind, name string
		fields := map[string]*string{"module": &module, "mode": &mode, "type": &kind, "name": &name}
		err := s.Object(func(key []byte) error {
			if field := fields[string(key)]; field != nil {
				return s.Decode(field)
			}
			return s.Skip()
		})
		if err == nil && mode == "managed" {
			m.Addresses = append(m.Addresses, address.WithoutKeys(address.Resource(module, mode, kind, name)))
		}
		return err
	}
	e, err := envelope.Read(s, func(key []byte) error {
		if string(key) == "resources" {
			return s.Array(resource)
		}
		return s.Skip()
	})
	m.Complete = err == nil && e.Version == envelope.Version && !e.Encrypted()
	return m
}
