package object

import (
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
)

// LacksKey reports whether the provider has for_each, and it is unknown which instance the resource uses. A generated
// block then cannot refer to the provider.
func (p Provider) LacksKey() bool { return p.ForEach && p.Key == "" }

// TakeProviderKeys sets Provider.Key in each change to the provider instance that the state records for the resource's
// current object. It returns the changes for which the state records no instance of the same provider block.
func TakeProviderKeys(changes []*Change, state []byte) (rest []*Change) {
	objects, _ := tfstate.Objects(state) // there may be no state
	recorded := map[string]string{}
	for _, o := range objects {
		if o.Deposed == "" {
			recorded[o.Address] = o.ProviderInstance
		}
	}
	for _, c := range changes {
		p := &c.Provider
		block := strings.TrimPrefix(p.Module+".provider"+address.Key(p.Source)+"."+p.Alias, ".")
		if strings.HasPrefix(recorded[c.Address], block+"[") {
			p.Key = strings.TrimPrefix(recorded[c.Address], block)
		} else {
			rest = append(rest, c)
		}
	}
	return rest
}
