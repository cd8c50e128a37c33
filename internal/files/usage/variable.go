package usage

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/captf/captf-runner/internal/files/root"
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

// EqualDefaults returns the variables to which the files give the value that the root module in dir has as its default.
func EqualDefaults(dir string, files []root.VarFile) (names []string) {
	w := &walker{Usage: &Usage{names: newNames()}, root: dir, modules: map[string]*module{}}
	w.functions = w.newFunctions()
	declared, err := w.module(dir)
	if err != nil {
		return nil
	}
	with := func(value cty.Value, isGiven bool) *scope {
		argument := func(string) (cty.Value, bool) { return value, isGiven }
		return &scope{walker: w, module: declared, dir: dir, known: map[string]cty.Value{}, argument: argument}
	}
	for name, value := range valuesIn(files) {
		given, standard := with(value, true).variable(name), with(cty.NilVal, false).variable(name)
		if standard.Type().IsPrimitiveType() { // without a type, --var gives a number as text
			given = converted(given, standard.Type())
		}
		if standard.IsWhollyKnown() && given.RawEquals(standard) {
			names = append(names, name)
		}
	}
	return names
}
