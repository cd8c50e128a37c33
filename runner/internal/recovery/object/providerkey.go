package object

import (
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
)

// LacksKey reports whether no block can name the provider, because it is not known which of its instances is meant.
func (p Provider) LacksKey() bool { return p.ForEach && p.Key == "" }

// TakeProviderKeys gives each change the provider's key that a state records for its current object, and returns
// the changes for which it records none. The key of another provider block does not count.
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
