package planhash

import (
	"encoding/json"
	"reflect"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/plan"
)

// Arguments returns a short digest of each data source, and of each changed argument of a resource, by name. The
// digests only serve to explain that a hash differs because of a data source, so it returns nil for a plan without data
// sources. The names have no instance keys, which may be secret.
func (r Run) Arguments(p *tfjson.Plan) map[string]string {
	digests := map[string]string{}
	add := func(name string, value any) {
		text, _ := json.Marshal(value) // cannot fail for what was decoded from JSON
		digests[name] = r.sign(digests[name], string(text))[:8]
	}
	for _, source := range DataSources(p) {
		add(address.WithoutKeys(source.Address), source.AttributeValues)
	}
	if len(digests) == 0 {
		return nil
	}
	for _, rc := range p.ResourceChanges {
		if rc == nil || rc.Change == nil || rc.Change.Actions.NoOp() || rc.Mode == tfjson.DataResourceMode {
			continue
		}
		before, _ := rc.Change.Before.(map[string]any)
		after, _ := rc.Change.After.(map[string]any)
		for name, value := range after {
			if !reflect.DeepEqual(before[name], value) {
				add(address.WithoutKeys(rc.Address)+"."+name, value)
			}
		}
	}
	return digests
}

// DataSources returns the data sources that a plan has read.
func DataSources(p *tfjson.Plan) []*tfjson.StateResource {
	return slices.DeleteFunc(plan.Prior(p), func(r *tfjson.StateResource) bool { return r.Mode != tfjson.DataResourceMode })
}
