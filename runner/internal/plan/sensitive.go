package plan

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/runner/naming"
)

// Sensitive returns the strings and numbers that p marks as sensitive, sorted and without
// duplicates, for redaction. They come from resources and outputs before and after the change, from
// what was read before the plan, and from variables that are declared sensitive. Booleans are left
// out, since searching a text for them is pointless. The result contains secrets in clear text and
// must not be logged.
func Sensitive(p *tfjson.Plan) []string { return sensitive(p, false) }

// SensitiveOfWrapper is like [Sensitive], for a root module that marks every output as sensitive, as the one that CAPTF
// generates does. An output that only passes on an output of a called module is not treated as sensitive, unless that
// module declares it so.
func SensitiveOfWrapper(p *tfjson.Plan) []string { return sensitive(p, true) }

func sensitive(p *tfjson.Plan, isWrapper bool) []string {
	if p == nil {
		return nil
	}
	found := make(secrets)
	for _, rc := range slices.Concat(p.ResourceChanges, p.ResourceDrift) {
		found.addResource(rc)
	}
	for _, d := range p.DeferredChanges {
		if d != nil {
			found.addResource(d.ResourceChange)
		}
	}
	parts := plainParts(p.Config, isWrapper)
	for name, c := range p.OutputChanges {
		if c != nil {
			found.add(c.Before, parts.narrow(name, c.Before, c.BeforeSensitive))
			found.add(c.After, parts.narrow(name, c.After, c.AfterSensitive))
		}
	}
	for _, a := range p.ActionInvocations {
		if a != nil {
			found.add(a.ConfigValues, a.ConfigSensitive)
		}
	}
	found.addVariables(p)
	found.addState(p.PlannedValues, parts)
	if p.PriorState != nil {
		found.addState(p.PriorState.Values, parts)
	}
	return slices.Sorted(maps.Keys(found))
}

// outputParts has, by the name of an output, what is known to be no secret in it.
type outputParts map[string]plainPart

type plainPart struct {
	whole   bool
	members []string
}

// plainParts finds the parts of the root module's outputs that are marked as sensitive but are no secrets. They are
// marked only because whoever rendered the root could not know which outputs of the called module are sensitive. It
// looks at the output naming.ModuleOutput, if that holds the whole called module, and with isWrapper at every output
// that passes on one output of a module.
func plainParts(c *tfjson.Config, isWrapper bool) outputParts {
	if c == nil || c.RootModule == nil {
		return nil
	}
	parts := outputParts{}
	for name, output := range c.RootModule.Outputs {
		if output == nil || output.Expression == nil || output.Expression.ExpressionData == nil {
			continue
		}
		switch references := output.Expression.References; {
		case name == naming.ModuleOutput && slices.Equal(references, []string{"module." + naming.ModuleCall}):
			parts[name] = plainPart{members: plainOutputs(c.RootModule, references[0])}
		case isWrapper && len(references) == 2: // a plan lists module.a.b, and then module.a
			member, isMember := strings.CutPrefix(references[0], references[1]+".")
			parts[name] = plainPart{whole: isMember && slices.Contains(plainOutputs(c.RootModule, references[1]), member)}
		}
	}
	return parts
}

// plainOutputs returns the outputs that are not declared sensitive, if reference is to a module with one instance.
func plainOutputs(root *tfjson.ConfigModule, reference string) (plain []string) {
	callName, isCall := strings.CutPrefix(reference, "module.")
	call := root.ModuleCalls[callName]
	if !isCall || call == nil || call.Module == nil || call.CountExpression != nil || call.ForEachExpression != nil {
		return nil
	}
	for name, declared := range call.Module.Outputs {
		if declared != nil && !declared.Sensitive {
			plain = append(plain, name)
		}
	}
	return plain
}

// narrow returns the sensitivity mask for the value of the named output, without the parts that are known to be no
// secrets. The last argument is the mask that the plan has for that value. A member that the module no longer declares
// stays sensitive, because it may have been a secret.
func (parts outputParts) narrow(name string, value, whole any) any {
	if parts[name].whole {
		return false
	}
	members, isObject := value.(map[string]any)
	if !isObject || whole != true {
		return whole
	}
	mask := map[string]any{}
	for member := range members {
		mask[member] = !slices.Contains(parts[name].members, member)
	}
	return mask
}

// secrets is a set of sensitive values.
type secrets map[string]bool

func (s secrets) addResource(rc *tfjson.ResourceChange) {
	if rc != nil {
		s.addChange(rc.Change)
	}
}

func (s secrets) addChange(c *tfjson.Change) {
	if c != nil {
		s.add(c.Before, c.BeforeSensitive)
		s.add(c.After, c.AfterSensitive)
	}
}

func (s secrets) addVariables(p *tfjson.Plan) {
	if p.Config == nil || p.Config.RootModule == nil {
		return
	}
	for name, declared := range p.Config.RootModule.Variables {
		if v := p.Variables[name]; v != nil && declared != nil && declared.Sensitive {
			s.addLeaves(v.Value)
		}
	}
}

// addState adds what resource changes lack: data sources that were read during planning.
func (s secrets) addState(v *tfjson.StateValues, parts outputParts) {
	if v == nil {
		return
	}
	for name, o := range v.Outputs {
		if o != nil {
			s.add(o.Value, parts.narrow(name, o.Value, o.Sensitive))
		}
	}
	for _, r := range resourcesOf(v.RootModule) {
		var mask any
		if json.Unmarshal(r.SensitiveValues, &mask) == nil { // without a mask, nothing is sensitive
			s.add(r.AttributeValues, mask)
		}
	}
}

// add adds the leaves of value that mask marks. A mask has the shape of the value, with true in
// place of whatever is sensitive, be it a leaf or a whole tree.
func (s secrets) add(value, mask any) {
	switch mask := mask.(type) {
	case bool:
		if mask {
			s.addLeaves(value)
		}
	case map[string]any:
		if object, ok := value.(map[string]any); ok {
			for k, m := range mask {
				s.add(object[k], m)
			}
		}
	case []any:
		if list, ok := value.([]any); ok {
			for i := range min(len(list), len(mask)) {
				s.add(list[i], mask[i])
			}
		}
	}
}

func (s secrets) addLeaves(value any) {
	switch v := value.(type) {
	case string:
		if v != "" {
			s[v] = true
		}
	case json.Number:
		s[v.String()] = true
	case float64:
		s.addFloat(v)
	case []any:
		for _, e := range v {
			s.addLeaves(e)
		}
	case map[string]any:
		for _, e := range v {
			s.addLeaves(e)
		}
	}
}

// addFloat adds a number of the prior state, which terraform-json always decodes without UseNumber.
// It ignores a number that may have lost digits, whose text would be wrong. Resource changes have
// the exact number, unless it came from a data source.
func (s secrets) addFloat(v float64) {
	const exact = 1 << 53
	if v > -exact && v < exact {
		s[strconv.FormatFloat(v, 'f', -1, 64)] = true
	}
}
