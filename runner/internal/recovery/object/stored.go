package object

import (
	"encoding/json"
	"io"

	"github.com/captf/captf-runner/internal/state/tfstate"
)

// Stored is an object in a state, or what a data source has read.
type Stored struct {
	Address    string
	Attributes Attributes
}

// ReadState returns the objects of a state that are at the wanted addresses.
func ReadState(state []byte, wanted func(address string) bool) (all []Stored, err error) {
	objects, err := tfstate.Objects(state)
	for _, o := range objects {
		if s := (Stored{Address: o.Address}); wanted(o.Address) && json.Unmarshal(o.Attributes, &s.Attributes) == nil {
			all = append(all, s)
		}
	}
	return all, err
}

// ReadPriorState is like [ReadState] for the refreshed state in the output of `show -json` for a plan.
func ReadPriorState(plan io.Reader, wanted func(address string) bool) ([]Stored, error) {
	var doc struct {
		State struct {
			Values struct {
				Root shownModule `json:"root_module"`
			}
		} `json:"prior_state"`
	}
	err := json.NewDecoder(plan).Decode(&doc)
	return doc.State.Values.Root.objects(wanted), err
}

type shownModule struct {
	Resources []struct {
		Address string
		Values  Attributes
	}
	Children []shownModule `json:"child_modules"`
}

func (m shownModule) objects(wanted func(address string) bool) (all []Stored) {
	for _, r := range m.Resources {
		if wanted(r.Address) {
			all = append(all, Stored{Address: r.Address, Attributes: r.Values})
		}
	}
	for _, child := range m.Children {
		all = append(all, child.objects(wanted)...)
	}
	return all
}
