package root

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
)

// scope has, for each variable or local, functions that return the values that it may be made of. They are called only
// on demand, because few values are ever needed.
type scope map[string][]func() []cty.Value

func (s scope) add(name string, values func() []cty.Value) { s[name] = append(s[name], values) }

func (s scope) values(name string) []cty.Value {
	pending, known := s[name]
	if !known {
		return nil
	}
	var all []cty.Value
	s[name] = []func() []cty.Value{func() []cty.Value { return all }} // also ends a cycle of locals
	for _, values := range pending {
		for _, v := range values() {
			if !slices.ContainsFunc(all, v.RawEquals) {
				all = append(all, v)
			}
		}
	}
	return all
}

// scopes are what an expression can refer to, by the first word of a reference: var, local or each.
type scopes map[string]scope

// sources returns the values that e is made of: its own constants, and what it refers to. It calls
// no function and chooses no branch, so it may return more than the runtime will use.
func (s scopes) sources(e hcl.Expression) []cty.Value {
	found := constant(e)
	for _, reference := range e.Variables() {
		if len(reference) < 2 {
			continue
		}
		name, _ := reference[1].(hcl.TraverseAttr)
		for _, v := range s[reference.RootName()].values(name.Name) {
			found = append(found, narrow(v, reference[2:]))
		}
	}
	return found
}

// narrow returns the part of v at path. If a step of the path does not exist, a function may have reshaped the value,
// so narrow returns all of the value that it has reached.
func narrow(v cty.Value, path hcl.Traversal) cty.Value {
	for _, step := range path {
		part, diags := step.TraversalStep(v)
		if diags.HasErrors() {
			break
		}
		v = part
	}
	return v
}

// constant returns as much of e as is known without evaluating a reference or a function.
func constant(e hcl.Expression) []cty.Value {
	if v, _ := e.Value(&hcl.EvalContext{}); v != cty.NilVal && v.IsKnown() {
		return []cty.Value{v}
	}
	return nil
}

// elements returns what each.value may be if for_each is made of these values.
func elements(values []cty.Value) (all []cty.Value) {
	for _, v := range values {
		if v.IsKnown() && !v.IsNull() && v.CanIterateElements() {
			all = append(all, v.AsValueSlice()...)
		} else {
			all = append(all, v)
		}
	}
	return all
}
