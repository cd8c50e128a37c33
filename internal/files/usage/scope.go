package usage

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/tryfunc"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// here is a marker at the start of an absolute path that is derived from the root module's directory, as by path.cwd.
// Unlike other absolute paths, such a path still leads to the same files in a Job.
const here = "/\x01"

// scope evaluates expressions in one call of a module.
type scope struct {
	*walker
	module       *module
	dir          string
	caller       *scope   // nil for the root module
	path         []string // the names of the calls that lead here
	isDownloaded bool
	providers    map[string]*Provider // the configurations in this module, by names such as aws.east
	argument     func(name string) (cty.Value, bool)
	known        map[string]cty.Value // the values that were evaluated, by var.NAME and local.NAME
	each         *cty.Value           // the value of each in this instance; nil if it is not known
}

// maxInstances is the most instances of one for_each that are examined one by one.
const maxInstances = 100

// instances returns a scope for each instance of a resource whose for_each is known, and otherwise s.
func (s *scope) instances(blockType string, body hcl.Body) (all []*scope) {
	if blockType != "resource" && blockType != "data" {
		return []*scope{s}
	}
	forEach := hclfile.Argument(body, "for_each")
	if forEach == nil {
		return []*scope{s}
	}
	elements := s.eval(forEach)
	if !elements.IsKnown() || elements.IsNull() || !elements.CanIterateElements() || elements.LengthInt() > maxInstances {
		return []*scope{s}
	}
	for key, value := range elements.Elements() {
		instance, each := *s, cty.ObjectVal(map[string]cty.Value{"key": key, "value": value})
		instance.each = &each
		all = append(all, &instance)
	}
	if len(all) == 0 { // the reads in for_each itself still count
		return []*scope{s}
	}
	return all
}

// eval evaluates an expression. It returns an unknown value for whatever it cannot evaluate. The start of an unknown
// string may still be known; see [text].
func (s *scope) eval(expr hcl.Expression) cty.Value {
	module, _ := filepath.Rel(s.root, s.dir) // both are absolute
	ctx := &hcl.EvalContext{Functions: s.functions, Variables: map[string]cty.Value{"path": cty.ObjectVal(map[string]cty.Value{
		"module": cty.StringVal(filepath.ToSlash(module)), "root": cty.StringVal("."), "cwd": cty.StringVal(here + filepath.ToSlash(s.root)),
	})}}
	named := map[string]map[string]cty.Value{"var": {}, "local": {}}
	for _, reference := range expr.Variables() {
		kind := reference.RootName()
		if named[kind] == nil && kind != "path" {
			ctx.Variables[kind] = cty.DynamicVal
		}
		if named[kind] == nil || len(reference) < 2 {
			continue
		}
		if step, ok := reference[1].(hcl.TraverseAttr); ok {
			named[kind][step.Name] = s.lookUp(kind, step.Name)
		}
	}
	for kind, values := range named {
		ctx.Variables[kind] = cty.ObjectVal(values)
	}
	if s.each != nil {
		ctx.Variables["each"] = *s.each
	}
	if node, ok := expr.(hclsyntax.Node); ok {
		hclsyntax.VisitAll(node, s.declare)
	}
	value, diags := expr.Value(ctx)
	if diags.HasErrors() {
		return cty.DynamicVal
	}
	return value
}

func (s *scope) lookUp(kind, name string) cty.Value {
	key := kind + "." + name
	if value, done := s.known[key]; done {
		return value
	}
	s.known[key] = cty.DynamicVal // so that a cycle of references ends
	definition := s.module.locals[name]
	switch {
	case kind == "var":
		s.known[key] = s.variable(name)
	case definition != nil:
		s.known[key] = s.eval(definition.Expr)
	}
	return s.known[key]
}

// text returns a string, or else as much of its start as is known. Null counts as empty.
func text(value cty.Value) (start string, whole bool) {
	switch {
	case value.IsKnown() && value.IsNull():
		return "", true
	case value.Type() != cty.String:
		return "", false
	case value.IsKnown():
		return value.AsString(), true
	}
	return value.Range().StringPrefix(), false
}

// end returns as much of the end of a string template as is known and has no brackets, braces or backslashes, so that
// it can be used in a glob pattern.
func (s *scope) end(expr hcl.Expression) (known string) {
	template, ok := expr.(*hclsyntax.TemplateExpr)
	if !ok {
		return ""
	}
	for _, part := range slices.Backward(template.Parts) {
		written, whole := text(s.eval(part))
		if !whole || strings.ContainsAny(written, `[]{}\`) {
			break
		}
		known = written + known
	}
	return known
}

// newFunctions returns the functions of which paths are commonly made.
func (w *walker) newFunctions() map[string]function.Function {
	return map[string]function.Function{
		"abspath": hclfile.OnString(func(written string) string {
			path, fixed := w.resolve(written + "/")
			if fixed {
				return written
			}
			return here + filepath.ToSlash(path)
		}),
		"dirname": hclfile.OnString(func(written string) string {
			dir := path.Dir(written)
			if strings.HasPrefix(dir, here) {
				passed, _ := w.locate(dir)
				w.Passed = append(w.Passed, passed)
			}
			return dir
		}),
		"basename":   hclfile.OnString(path.Base),
		"pathexpand": hclfile.OnString(func(written string) string { return written }),
		"try":        tryfunc.TryFunc, "format": stdlib.FormatFunc, "join": stdlib.JoinFunc, "lookup": lookup,
		"lower": stdlib.LowerFunc, "merge": stdlib.MergeFunc, "trimprefix": stdlib.TrimPrefixFunc, "trimsuffix": stdlib.TrimSuffixFunc,
		"toset": stdlib.MakeToFunc(cty.Set(cty.DynamicPseudoType)),
	}
}

// lookup is the function lookup, but returns an unknown value where cty's version fails. The runtime's version also
// accepts a null default or none, so an error here would make try choose a fallback that the runtime does not.
var lookup = orUnknown(stdlib.LookupFunc.Call)

// orUnknown returns a function that takes any arguments, and whose value is unknown if call fails.
func orUnknown(call func([]cty.Value) (cty.Value, error)) function.Function {
	return function.New(&function.Spec{
		VarParam: &function.Parameter{Type: cty.DynamicPseudoType, AllowNull: true},
		Type:     function.StaticReturnType(cty.DynamicPseudoType),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			value, err := call(args)
			if err != nil {
				return cty.DynamicVal, nil
			}
			return value, nil
		},
	})
}

// declare is a visitor for expressions. It defines each called function that is not implemented here as one that
// returns an unknown value.
func (w *walker) declare(node hclsyntax.Node) hcl.Diagnostics {
	call, ok := node.(*hclsyntax.FunctionCallExpr)
	if !ok {
		return nil
	}
	if _, declared := w.functions[call.Name]; !declared {
		w.functions[call.Name] = orUnknown(func([]cty.Value) (cty.Value, error) { return cty.DynamicVal, nil })
	}
	return nil
}
