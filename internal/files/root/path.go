package root

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// moduleMark replaces ${path.module} in the text of a path.
const moduleMark = "\x00"

// unknownMark replaces an interpolation within a path.
const unknownMark = "*"

// pathText returns a template as text in which addText can find paths: ${path.module} becomes
// moduleMark, and any other interpolation becomes "." at the start of a path and unknownMark within one.
func pathText(t *hclsyntax.TemplateExpr) string {
	var text strings.Builder
	begins := true
	for _, part := range t.Parts {
		piece := unknownMark
		switch literal, ok := literalText(part); {
		case ok:
			piece = literal
		case isPathModule(part):
			piece = moduleMark
		case begins:
			piece = "."
		}
		text.WriteString(piece)
		if piece != "" {
			begins = strings.ContainsRune(delimiters, rune(piece[len(piece)-1]))
		}
	}
	return text.String()
}

func literalText(e hclsyntax.Expression) (string, bool) {
	literal, ok := e.(*hclsyntax.LiteralValueExpr)
	if !ok || literal.Val.IsNull() || literal.Val.Type().FriendlyName() != "string" {
		return "", false
	}
	return literal.Val.AsString(), true
}

func isPathModule(e hclsyntax.Expression) bool {
	t, ok := e.(*hclsyntax.ScopeTraversalExpr)
	if !ok || len(t.Traversal) != 2 || t.Traversal.RootName() != "path" {
		return false
	}
	attr, ok := t.Traversal[1].(hcl.TraverseAttr)
	return ok && attr.Name == "module"
}

// delimiters separate the paths in a longer text, such as a command.
const delimiters = " \t\r\n\"'`=:;,()[]{}<>|&?"

// addText records the paths in a text.
func (r *references) addText(text string, isSource bool) {
	words := strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(delimiters, c) })
	if len(words) > 1 && ups(words[0]) > 0 { // it may be one path with spaces
		words = append(words, text)
	}
	for _, word := range words {
		if ups(word) > 0 {
			r.paths = append(r.paths, reference{word, isSource || strings.HasPrefix(word, moduleMark)})
		}
	}
}

// ups returns how many levels above its start a relative path leads at most.
func ups(path string) int {
	if strings.HasPrefix(path, "/") {
		return 0
	}
	at, highest := 0, 0
	for name := range strings.SplitSeq(path, "/") {
		switch name {
		case "", ".", moduleMark:
		case "..":
			at--
			highest = min(highest, at)
		default:
			at++
		}
	}
	return -highest
}
