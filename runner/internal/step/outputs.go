package step

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/captf/captf-runner/runner/runtime"
)

// outputsText returns what the runtime's command output would print, without starting that: each command of a runtime
// first verifies all providers, which takes seconds for a large one. It returns "" if a value has a null or a line
// break, whose forms it leaves to the runtime.
func outputsText(outputs map[string]runtime.Value) string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		text, output := "<sensitive>", outputs[name]
		if !output.Sensitive {
			kind, err := ctyjson.UnmarshalType(output.Type)
			if err != nil {
				return ""
			}
			value, _ := ctyjson.Unmarshal(output.Value, kind) // after an error it is null
			text = valueText(value)
		}
		if text == "" {
			return ""
		}
		lines = append(lines, name+" = "+text)
	}
	return strings.Join(lines, "\n")
}

func valueText(v cty.Value) string {
	kind := v.Type()
	switch {
	case v.IsNull(), kind == cty.String && strings.Contains(v.AsString(), "\n"):
		return ""
	case kind == cty.String:
		return strconv.Quote(v.AsString())
	case kind == cty.Number:
		return v.AsBigFloat().Text('f', -1)
	case kind == cty.Bool:
		return strconv.FormatBool(v.True())
	}
	hasKeys, inner := kind.IsMapType() || kind.IsObjectType(), ""
	for key, element := range v.Elements() {
		text := valueText(element)
		switch {
		case text == "":
			return ""
		case hasKeys:
			inner += "\n" + strconv.Quote(key.AsString()) + " = " + text
		default:
			inner += "\n" + text + ","
		}
	}
	if inner != "" {
		inner = strings.ReplaceAll(inner, "\n", "\n  ") + "\n"
	}
	switch {
	case kind.IsMapType():
		return "tomap({" + inner + "})"
	case hasKeys:
		return "{" + inner + "}"
	case kind.IsListType():
		return "tolist([" + inner + "])"
	case kind.IsSetType():
		return "toset([" + inner + "])"
	}
	return "[" + inner + "]"
}
