package root

import (
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"
)

// Settings returns the constant settings of the block, which [Scan] has found in dir, as
// -backend-config would give them. others names those that only a runtime can evaluate, and has an
// empty name if the block contains more than attributes.
func (b *Backend) Settings(dir string) (constants map[string]string, others []string) {
	constants = map[string]string{}
	d, _, _ := declarationsOf(filepath.Join(dir, b.File))
	if d.settings == nil {
		return constants, []string{""}
	}
	attributes, diags := d.settings.JustAttributes()
	if diags.HasErrors() {
		others = []string{""}
	}
	for name, a := range attributes {
		switch v, diags := a.Expr.Value(&hcl.EvalContext{}); {
		case diags.HasErrors() || !v.IsWhollyKnown():
			others = append(others, name)
		case v.IsNull():
		case v.Type() == cty.String:
			constants[name] = v.AsString()
		default:
			text, _ := ctyjson.SimpleJSONValue{Value: v}.MarshalJSON() // which is also HCL
			constants[name] = string(text)
		}
	}
	return constants, others
}
