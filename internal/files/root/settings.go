package root

import (
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"
)

// Settings returns the settings of the backend block that [Scan] has found in dir. constants has those with a constant
// value, as -backend-config would give them. others names the settings that only a runtime can evaluate. It has an
// empty name if the block contains more than attributes, or cannot be read.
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
			text, _ := ctyjson.SimpleJSONValue{Value: v}.MarshalJSON() // JSON is also valid HCL
			constants[name] = string(text)
		}
	}
	return constants, others
}
