package plan

import tfjson "github.com/hashicorp/terraform-json"

// Prior returns the objects and data sources of all modules, as a plan has found them in its refresh.
func Prior(p *tfjson.Plan) []*tfjson.StateResource {
	if p == nil || p.PriorState == nil || p.PriorState.Values == nil {
		return nil
	}
	return resourcesOf(p.PriorState.Values.RootModule)
}

// resourcesOf returns the objects and data sources of a module, and of all modules below it. The result has no nil elements.
func resourcesOf(m *tfjson.StateModule) (all []*tfjson.StateResource) {
	if m == nil {
		return nil
	}
	for _, r := range m.Resources {
		if r != nil {
			all = append(all, r)
		}
	}
	for _, child := range m.ChildModules {
		all = append(all, resourcesOf(child)...)
	}
	return all
}
