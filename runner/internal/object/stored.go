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
	objects, err := tfstate.Objects(state)
	for _, o := range objects {
		if s := (Stored{Address: o.Address}); wanted(o.Address) && json.Unmarshal(o.Attributes, &s.Attributes) == nil {
			all = append(all, s)
		}
	}
	return all, err
}
