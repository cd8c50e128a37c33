package usage

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
)

// variable returns the value of an input variable as the module sees it, with its declared type: "1" is not
// equal to 1, and a set has other keys than a list.
func (s *scope) variable(name string) cty.Value {
	declared := s.module.variables[name]
	value, given := s.argument(name)
	if !given || (value.IsNull() && !s.isNullable(declared)) {
		if declared["default"] == nil {
			return cty.DynamicVal
		}
		value, _ = declared["default"].Expr.Value(nil) // the runtime reports an invalid default
	}
	if declared["type"] == nil {
		return value
	}
	return withType(value, declared["type"].Expr)
}

func (s *scope) isNullable(declared hcl.Attributes) bool {
	if declared["nullable"] == nil {
		return true
	}
	return !converted(s.eval(declared["nullable"].Expr), cty.Bool).RawEquals(cty.False)
}

// withType converts a value to a type constraint, and fills in the defaults of its optional attributes.
func withType(value cty.Value, constraint hcl.Expression) cty.Value {
	// The runtimes still accept "list" and "map" without an element type.
	switch hcl.ExprAsKeyword(constraint) {
	case "list":
		return converted(value, cty.List(cty.DynamicPseudoType))
	case "map":
		return converted(value, cty.Map(cty.DynamicPseudoType))
	}
	wanted, defaults, diags := typeexpr.TypeConstraintWithDefaults(constraint)
	if diags.HasErrors() {
		return cty.DynamicVal
	}
	if defaults != nil && !value.IsNull() {
		value = defaults.Apply(value)
	}
	return converted(value, wanted)
}

// converted converts value to the wanted type. If it does not fit, converted returns an unknown value, and leaves the
// error to the runtime.
func converted(value cty.Value, wanted cty.Type) cty.Value {
	value, err := convert.Convert(value, wanted)
	if err != nil {
		return cty.DynamicVal
	}
	return value
}
