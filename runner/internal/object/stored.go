package object

import (
	"encoding/json"

	"github.com/captf/captf-runner/runner/internal/tfstate"
)

// Stored is an object in a state, or what a data source has read.
type Stored struct {
	Address    string
	Attributes Attributes
}

// ReadState returns those at the wanted addresses.
func ReadState(state []byte, wanted func(address string) bool) (all []Stored, err error) {
	err = tfstate.Attributes(state, func(address string, attributes json.RawMessage) {
		if o := (Stored{Address: address}); wanted(address) && json.Unmarshal(attributes, &o.Attributes) == nil {
			all = append(all, o)
		}
	})
	return all, err
}
