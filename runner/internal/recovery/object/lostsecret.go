package object

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// use is a reference that a change of the plan, or of an output, depends on. The runtime has followed it
// through locals and modules.
type use struct {
	Resource  string
	Attribute []json.RawMessage // empty for the whole resource
}

// usedOf returns [Change.used]. It ignores instance keys, because a runtime leaves out those that are not literal.
func usedOf(at string, uses []use) (names []string) {
	resource := address.WithoutKeys(at)
	for _, u := range uses {
		if address.WithoutKeys(u.Resource) != resource {
			continue
		}
		var name string
		if len(u.Attribute) > 0 {
			_ = json.Unmarshal(u.Attribute[0], &name) // an index picks an instance, and stands for all of it
		}
		names = append(names, name)
	}
	return names
}

// Uses reports whether another change of the plan, or an output, refers to an attribute of this resource.
func (c Change) Uses(name string) bool {
	return slices.Contains(c.used, name) || slices.Contains(c.used, "")
}

// unsetSecrets returns the sensitive attributes that the root does not set. One inside a block does not count: a
// healthy cluster has an empty client key beside its certificate.
func (c Change) unsetSecrets() []string {
	names := slices.DeleteFunc(slices.Clone(c.sensitive), func(path string) bool { return strings.Contains(path, ".") || c.Configured[path] })
	slices.Sort(names)
	return names
}

// generatedSecrets returns the sensitive attributes that the provider is going to set in a create.
func (c Change) generatedSecrets() []string { return slices.DeleteFunc(c.unsetSecrets(), c.isKnown) }

// EmptySecrets returns the sensitive attributes that an imported object lacks, and that the root does not set. Most
// are optional arguments. Only the plan of a create tells those from what the provider sets.
func (c Change) EmptySecrets() []string { return slices.DeleteFunc(c.unsetSecrets(), c.Before.hasAny) }

// LostSecrets returns the secrets that this create generates, if the imported object has none of them. One empty
// secret proves nothing: a token is either wrapped or not, and has an attribute for each form.
func (c Change) LostSecrets(imported Attributes) []string {
	generated := c.generatedSecrets()
	if slices.ContainsFunc(generated, imported.hasAny) {
		return nil
	}
	return generated
}

// hasAny reports whether an attribute, or a part of it, has a value.
func (a Attributes) hasAny(name string) bool {
	for path := range a {
		if within(path, name) {
			return true
		}
	}
	return false
}
