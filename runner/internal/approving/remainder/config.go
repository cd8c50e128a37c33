package remainder

import (
	"maps"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
)

// arguments has what the configuration of a resource or of a nested block sets. It is nil where a plan does not show
// that: inside a dynamic block, a repeated block or the value of an argument.
type arguments map[string]*tfjson.Expression

// argumentsOf returns the configured arguments of the resource or data source at an address, or nil if the plan does
// not show them.
func (p Plan) argumentsOf(at string) arguments {
	if p.Config == nil {
		return nil
	}
	module := p.Config.RootModule
	steps := strings.Split(address.WithoutKeys(at), ".")
	for module != nil && steps[0] == "module" && module.ModuleCalls[steps[1]] != nil {
		module = module.ModuleCalls[steps[1]].Module
		steps = steps[2:]
	}
	if module == nil {
		return nil
	}
	inModule := strings.Join(steps, ".")
	for _, r := range module.Resources {
		if r != nil && r.Address == inModule {
			shown := arguments{} // not nil, even if nothing is set
			maps.Copy(shown, r.Expressions)
			return shown
		}
	}
	return nil
}

// expression returns the zero value for an argument that is not shown.
func (a arguments) expression(name string) tfjson.ExpressionData {
	if a[name] == nil || a[name].ExpressionData == nil {
		return tfjson.ExpressionData{}
	}
	return *a[name].ExpressionData
}

// inside returns the arguments of the only nested block with this name.
func (a arguments) inside(name string) arguments {
	blocks := a.expression(name).NestedBlocks
	if len(blocks) != 1 {
		return nil
	}
	return blocks[0]
}

// maySet reports whether the value v of the named attribute may come from the configuration. If not, the provider has
// computed it.
func (a arguments) maySet(name string, v value) bool {
	mayBeDynamic := areBlocks(v) && !volatile().MatchString(name)
	return a == nil || a[name] != nil || mayBeDynamic
}

// leavesToProvider reports whether an attribute is left for the provider to compute: its planned value is unknown, and
// the configuration is not seen to set it.
func (a arguments) leavesToProvider(name string, planned value) bool {
	return planned == unknown{} && a[name] == nil
}

// areBlocks reports whether v is a list that has only objects.
func areBlocks(v value) bool {
	elements, isList := v.(list)
	return isList && !slices.ContainsFunc(elements, func(element value) bool { return attributes(element) == nil })
}
