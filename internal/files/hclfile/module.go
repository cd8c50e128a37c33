package hclfile

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
)

// Split splits the name of a configuration file into base and extension. For any other name ext is empty.
func Split(name string) (base, ext string) {
	for _, ext := range []string{".tf", ".tf.json", ".tofu", ".tofu.json"} {
		if base, ok := strings.CutSuffix(name, ext); ok {
			return base, ext
		}
	}
	return name, ""
}

// IsOverride reports whether a name or a path is that of a Terraform override file, such as override.tf or x_override.tf.
func IsOverride(name string) bool {
	base, _ := Split(filepath.Base(name))
	return base == "override" || strings.HasSuffix(base, "_override")
}

// OverridesLast moves the override files to the end of a module's sorted file names, which is the order in which
// Terraform merges the files.
func OverridesLast(names []string) []string {
	ordinary := slices.DeleteFunc(slices.Clone(names), IsOverride)
	return append(ordinary, slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !IsOverride(name) })...)
}

// Blocks reads the file at path, and returns its blocks of the types that schema lists. After a syntax error it returns
// the blocks that could be parsed, together with the error.
func Blocks(path string, schema *hcl.BodySchema) (hcl.Blocks, error) {
	src, err := Read(path)
	if err != nil {
		return nil, err
	}
	body, diags := Parse(src, path)
	if diags.HasErrors() {
		err = SyntaxError(path, diags)
	}
	content, _, _ := body.PartialContent(schema)
	return content.Blocks, err
}

// Argument returns the expression of an argument, or nil if the body lacks it.
func Argument(body hcl.Body, name string) hcl.Expression {
	content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: name}}})
	if a := content.Attributes[name]; a != nil {
		return a.Expr
	}
	return nil
}

// Literal returns the value of an expression if it is a plain string, else an empty string. e may be nil.
func Literal(e hcl.Expression) string {
	text, _ := Text(e, nil)
	return text
}

// Text is [Literal] for an expression that may call these functions. It also reports whether the value is a string.
func Text(e hcl.Expression, functions map[string]function.Function) (string, bool) {
	if e == nil {
		return "", false
	}
	var ctx *hcl.EvalContext // without one, a string in JSON is no template
	if functions != nil {
		ctx = &hcl.EvalContext{Functions: functions}
	}
	v, diags := e.Value(ctx)
	if diags.HasErrors() || !v.IsKnown() || v.IsNull() || v.Type() != cty.String {
		return "", false
	}
	return v.AsString(), true
}

// OnString makes f a function for expressions.
func OnString(f func(string) string) function.Function {
	return function.New(&function.Spec{
		Params: []function.Parameter{{Type: cty.String}},
		Type:   function.StaticReturnType(cty.String),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			return cty.StringVal(f(args[0].AsString())), nil
		},
	})
}
