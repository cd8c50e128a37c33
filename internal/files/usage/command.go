package usage

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Command is a program that an external data source or a local-exec provisioner starts.
type Command struct {
	// Address is that of the data source or the resource, without keys.
	Address string
	// Where is the file and line.
	Where string
	// Text is the command line. An unknown part is written as $_, and the result of abspath as a relative path.
	Text string
	// Dir is the working directory, or the root module's folder if that is not known. Module is the module's folder.
	Dir, Module string
	// IsData is true for a data source, and AtDestroy for a provisioner with when = destroy.
	IsData, AtDestroy bool
}

var provisioners = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "provisioner", LabelNames: []string{"type"}}}}

func (s *scope) addCommands() {
	var module string
	for _, name := range s.path {
		module += "module." + name + "."
	}
	for _, block := range s.module.blocks {
		address := strings.Join(block.Labels, ".")
		switch {
		case block.Type == "data" && block.Labels[0] == "external" && !s.isTurnedOff(block):
			s.addCommand(Command{Address: module + "data." + address, IsData: true}, block, block, "program")
		case block.Type == "resource":
			content, _, _ := block.Body.PartialContent(provisioners)
			for _, p := range content.Blocks {
				if p.Labels[0] == "local-exec" {
					when := hclfile.Argument(p.Body, "when")
					s.addCommand(Command{Address: module + address, AtDestroy: when != nil && hcl.ExprAsKeyword(when) == "destroy"}, block, p, "command")
				}
			}
		}
	}
}

// isTurnedOff reports whether a block is known to have a count of 0. That says nothing about a resource's provisioners,
// which may still run to destroy its last instances.
func (s *scope) isTurnedOff(block *hcl.Block) bool {
	count := hclfile.Argument(block.Body, "count")
	return count != nil && s.eval(count).RawEquals(cty.Zero)
}

// addCommand records the command in an argument of a block, for each instance of the block's resource.
func (s *scope) addCommand(c Command, resource, block *hcl.Block, argument string) {
	line, dir := hclfile.Argument(block.Body, argument), hclfile.Argument(block.Body, "working_dir")
	if line == nil {
		return
	}
	first := len(s.Commands)
	for _, instance := range s.instances(resource.Type, resource.Body) {
		c.Where, c.Dir, c.Module = s.where(block.DefRange), s.root, s.dir
		c.Text = s.fromRoot(instance.spell(line, nil))
		if dir != nil {
			if written, whole := text(instance.eval(dir)); whole {
				c.Dir, _ = s.locate(written)
			}
		}
		if !slices.Contains(s.Commands[first:], c) {
			s.Commands = append(s.Commands, c)
		}
	}
}

// fromRoot makes the paths in a text that start with [here] relative to the root module.
func (w *walker) fromRoot(text string) string {
	for dir, up := w.root, "."; strings.Contains(text, here) && dir != filepath.Dir(dir); dir, up = filepath.Dir(dir), up+"/.." {
		text = strings.ReplaceAll(text, here+filepath.ToSlash(dir), up)
	}
	return text
}

// spell returns all the text that an expression may yield. It is within the definitions of the locals in within.
func (s *scope) spell(expr hcl.Expression, within []string) string {
	if value := s.eval(expr); value.IsWhollyKnown() {
		var words []string
		for _, leaf := range cty.DeepValues(value) {
			if word, _ := text(leaf); word != "" {
				words = append(words, word)
			}
		}
		return strings.Join(words, " ")
	}
	join := func(separator string, parts ...hclsyntax.Expression) string {
		texts := make([]string, len(parts))
		for i, part := range parts {
			texts[i] = s.spell(part, within)
		}
		return strings.Join(texts, separator)
	}
	switch e := expr.(type) {
	case *hclsyntax.TemplateExpr:
		return join("", e.Parts...)
	case *hclsyntax.TemplateWrapExpr:
		return join("", e.Wrapped)
	case *hclsyntax.ParenthesesExpr:
		return join("", e.Expression)
	case *hclsyntax.TupleConsExpr:
		return join(" ", e.Exprs...)
	case *hclsyntax.FunctionCallExpr:
		return join(" ", e.Args...)
	case *hclsyntax.ConditionalExpr:
		switch condition := s.eval(e.Condition); {
		case condition.RawEquals(cty.True):
			return join("", e.TrueResult)
		case condition.RawEquals(cty.False):
			return join("", e.FalseResult)
		}
		return join("\n", e.TrueResult, e.FalseResult)
	case *hclsyntax.ScopeTraversalExpr:
		name, _ := e.Traversal[min(1, len(e.Traversal)-1)].(hcl.TraverseAttr)
		if local := s.module.locals[name.Name]; e.Traversal.RootName() == "local" && local != nil && !slices.Contains(within, name.Name) {
			return s.spell(local.Expr, append(slices.Clip(within), name.Name))
		}
	case hclsyntax.Expression:
	default: // JSON, whose templates stay as they are written
		words := []string{hclfile.Literal(expr)}
		elements, _ := hcl.ExprList(expr)
		for _, element := range elements {
			words = append(words, s.spell(element, within))
		}
		return strings.Join(words, " ")
	}
	return "$_"
}
