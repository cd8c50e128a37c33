package planhash

import (
	"encoding/json"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/files/reach"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/plan"
)

// addValues adds to l.Inputs the variables, and the attributes of resources and data sources that a provisioner reads.
//
// It leaves out ephemeral variables, which are meant to differ between a plan and its apply. It also leaves out a
// sensitive variable that is probably a credential, which each run may get anew. A sensitive variable counts as a
// credential if a provider block uses it, or if nothing mentions it. It is added all the same if a provisioner reads
// it.
func (r Run) addValues(l Lasting, p *tfjson.Plan, mentioned reach.Mentions, except map[string]bool) error {
	ephemeral, err := r.Root.Ephemeral()
	if err != nil {
		return err
	}
	values := map[string]any{}
	var ofProviders []string
	for _, provider := range p.Config.ProviderConfigs {
		if provider != nil {
			ofProviders = append(ofProviders, referencesIn(provider.Expressions)...)
		}
	}
	for name, variable := range p.Variables {
		login := r.Root.Module.Variables[name].Sensitive && (slices.Contains(ofProviders, "var."+name) || !mentioned.Has("var."+name))
		if variable != nil && !slices.Contains(ephemeral, name) && (!login || l.refersTo("var."+name)) {
			values["var."+name] = variable.Value
		}
	}
	l.addAttributes(values, plan.Prior(p), except)
	for name, value := range values {
		text, err := json.Marshal(value)
		if err != nil {
			return err
		}
		l.Inputs[name] = string(text)
	}
	return nil
}

func referencesIn(block map[string]*tfjson.Expression) (all []string) {
	for _, e := range block {
		if e == nil || e.ExpressionData == nil {
			continue
		}
		all = append(all, e.References...)
		for _, nested := range e.NestedBlocks {
			all = append(all, referencesIn(nested)...)
		}
	}
	return all
}

// addAttributes adds to values the attributes that provisioners read, as they are before the apply. Their planned
// values are already hashed with the changes. The names have no instance keys, which may be secret.
func (l Lasting) addAttributes(values map[string]any, prior []*tfjson.StateResource, except map[string]bool) {
	for _, r := range prior {
		resource := address.WithoutKeys(r.Address)
		for attribute, value := range r.AttributeValues {
			name := resource + "." + attribute
			if except[r.Address] || !l.IsRead(resource, attribute) {
				continue
			}
			instances, _ := values[name].(map[string]any)
			if instances == nil {
				instances = map[string]any{}
				values[name] = instances
			}
			instances[r.Address+" "+r.DeposedKey] = value
		}
	}
}
