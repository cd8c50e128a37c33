package root

import (
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Values returns the strings and numbers in a variables file in HCL syntax, at any depth, by the
// name of the variable. If the file is invalid, Values returns what could be parsed. It returns an
// error if the file cannot be read or is too large to be parsed.
//
// Deprecated: Use [Inputs.Add] and [Inputs.Leaves], which read JSON too.
func Values(path string) (map[string][]string, error) {
	src, err := hclfile.Read(path)
	if err != nil {
		return nil, err
	}
	body, _ := hclfile.Parse(src, filepath.Base(path))
	attributes, _ := body.JustAttributes()
	values := make(map[string][]string, len(attributes))
	for name, attribute := range attributes {
		values[name] = leaves(attribute.Expr)
	}
	return values, nil
}

// leaves returns the strings and numbers in a constant expression.
func leaves(e hcl.Expression) []string {
	value, _ := e.Value(nil)
	if value == cty.NilVal {
		return nil
	}
	return leavesOf([]cty.Value{value})
}

func leavesOf(values []cty.Value) []string {
	var found []string
	_ = cty.Walk(cty.TupleVal(values), func(_ cty.Path, v cty.Value) (bool, error) {
		if v.IsNull() || !v.IsKnown() || !v.Type().IsPrimitiveType() || v.Type() == cty.Bool {
			return true, nil
		}
		if text, err := convert.Convert(v, cty.String); err == nil {
			found = append(found, text.AsString())
		}
		return true, nil
	})
	return found
}
