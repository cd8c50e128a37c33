// Package hclvalue formats a value as terraform output prints it.
package hclvalue

import (
	"slices"
	"strconv"
	"strings"

	"github.com/zclconf/go-cty/cty"
)

// Text returns a value as an HCL expression. The value must not be unknown.
func Text(v cty.Value) string { return text(v, "") }

func text(v cty.Value, indent string) string {
	switch t := v.Type(); {
	case v.IsNull():
		return null(t)
	case t == cty.String:
		return quote(v.AsString(), indent)
	case t == cty.Number:
		return v.AsBigFloat().Text('f', -1)
	case t == cty.Bool:
		return strconv.FormatBool(v.True())
	case t.IsCollectionType():
		return conversion(t) + "(" + elements(v, indent) + ")"
	}
	return elements(v, indent)
}

// conversion returns the name of the HCL function, such as tolist, that converts a literal to the collection type t.
func conversion(t cty.Type) string {
	switch {
	case t.IsListType():
		return "tolist"
	case t.IsSetType():
		return "toset"
	}
	return "tomap"
}

func null(t cty.Type) string {
	switch {
	case t == cty.DynamicPseudoType:
		return "null"
	case t.IsPrimitiveType():
		return "to" + t.FriendlyName() + "(null)"
	case t.IsCollectionType():
		return conversion(t) + "(null) /* of " + t.ElementType().FriendlyName() + " */"
	}
	return "null /* " + t.FriendlyName() + " */"
}

func quote(s, indent string) string {
	lines := strings.Split(s, "\n")
	if len(lines) == 1 {
		return strconv.Quote(s)
	}
	start, end := "<<", "EOT"
	if indent != "" {
		start = "<<-"
	}
	for slices.ContainsFunc(lines, func(line string) bool { return strings.TrimSpace(line) == end }) {
		end += "_"
	}
	return strings.Join(slices.Concat([]string{start + end}, lines, []string{end}), "\n"+indent)
}

func elements(v cty.Value, indent string) string {
	keyed := v.Type().IsObjectType() || v.Type().IsMapType()
	var body strings.Builder
	inner := indent + "  "
	for it := v.ElementIterator(); it.Next(); {
		body.WriteString("\n" + inner)
		if key, element := it.Element(); keyed {
			body.WriteString(text(key, inner) + " = " + text(element, inner))
		} else {
			body.WriteString(text(element, inner) + ",")
		}
	}
	if body.Len() > 0 {
		body.WriteString("\n" + indent)
	}
	if keyed {
		return "{" + body.String() + "}"
	}
	return "[" + body.String() + "]"
}
