package tfstate

import (
	"io"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// Managed lists the managed resources of a state, as far as they could be read. The zero value means that nothing is
// known.
type Managed struct {
	Addresses []string // the resources' addresses, without instance keys
	Complete  bool     // the whole state was read, so it has no other managed resources
}

// ReadManaged lists the managed resources of a state. If the state is truncated or damaged, it returns the resources
// that come before the damage.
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
