package object

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// use is an element of a plan's relevant_attributes: a resource attribute on which a planned change or an output
// depends. The runtime has already followed the reference through locals and modules.
type use struct {
	Resource  string
	Attribute []json.RawMessage // empty for the whole resource
}

// usedOf returns the attributes of the resource at an address that the plan depends on. "" stands for all attributes.
// It ignores instance keys, because the runtime leaves out the keys that are not literal.
func usedOf(at string, uses []use) (names []string) {
	resource := address.WithoutKeys(at)
	for _, u := range uses {
		if address.WithoutKeys(u.Resource) != resource {
			continue
		}
		var name string
		if len(u.Attribute) > 0 {
			_ = json.Unmarshal(u.Attribute[0], &name) // an index leaves name empty: the whole instance is used
		}
		names = append(names, name)
	}
	return names
}

// Uses reports whether another change of the plan, or an output, refers to an attribute of this resource.
func (c Change) Uses(name string) bool {
	return slices.Contains(c.used, name) || slices.Contains(c.used, "")
}

// unsetSecrets returns the top-level sensitive attributes that the root module does not set. Attributes inside a block
// do not count, because they are often empty for good reason: a healthy cluster has an empty client key beside its
// certificate.
func (c Change) unsetSecrets() []string {
	names := slices.DeleteFunc(slices.Clone(c.sensitive), func(path string) bool { return strings.Contains(path, ".") || c.Configured[path] })
	slices.Sort(names)
	return names
}

// generatedSecrets returns the sensitive attributes that the provider is going to set in a create.
func (c Change) generatedSecrets() []string { return slices.DeleteFunc(c.unsetSecrets(), c.isKnown) }

// EmptySecrets returns the sensitive attributes that an imported object lacks, and that the root module does not set.
// Most are just optional arguments. Only the plan of the create shows which of them the provider would have generated;
// see [Change.LostSecrets].
func (c Change) EmptySecrets() []string { return slices.DeleteFunc(c.unsetSecrets(), c.Before.hasAny) }

// LostSecrets returns the sensitive attributes that this create generates, if the imported object has none of them.
// Otherwise it returns nil, because some may rightly be empty: a token is either wrapped or not, and has an attribute
// for each form.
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
