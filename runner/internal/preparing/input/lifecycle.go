package input

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

var (
	resourceBlocks = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "resource", LabelNames: []string{"type", "name"}}}}
	metaBlocks     = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "lifecycle"}}}
)

// Triggers returns the resources in the replace_triggered_by of the resource at an address, without instance keys. Call
// it after init.
func (r *Root) Triggers(at string) (triggers []string) {
	module, lists := r.lifecycle(at, "replace_triggered_by")
	for _, list := range lists {
		items, _ := hcl.ExprList(list)
		for _, item := range items {
			triggers = append(triggers, module+resourceIn(item))
		}
	}
	return triggers
}

// NeverDestroys reports whether the resource at an address has lifecycle { destroy = false }, so that an apply forgets
// its object where it would otherwise delete that. An expression that needs variables does not count. Call it after init.
func (r *Root) NeverDestroys(at string) (isSet bool) {
	_, settings := r.lifecycle(at, "destroy")
	for _, setting := range settings {
		value, _ := setting.Value(nil)
		isSet = value.RawEquals(cty.False)
	}
	return isSet
}

// lifecycle returns what a resource's lifecycle blocks have for an argument, with those of override files last. It also
// returns the start of the addresses in the resource's module.
func (r *Root) lifecycle(at, argument string) (module string, values []hcl.Expression) {
	module, bodies := r.bodies(at)
	for _, body := range bodies {
		content, _, _ := body.PartialContent(metaBlocks)
		for _, block := range content.Blocks {
			if value := hclfile.Argument(block.Body, argument); value != nil {
				values = append(values, value)
			}
		}
	}
	return module, values
}

// Written returns the strings that stand in an argument of the resource at an address, outside any call of sensitive.
// Call it after init.
func (r *Root) Written(at, argument string) (texts []string) {
	_, bodies := r.bodies(at)
	for _, body := range bodies {
		expr, isNative := hclfile.Argument(body, argument).(hclsyntax.Expression)
		if !isNative {
			continue
		}
		var secret hcl.Range // the outermost call of sensitive that has begun
		hclsyntax.VisitAll(expr, func(node hclsyntax.Node) hcl.Diagnostics {
			if secret.Overlaps(node.Range()) {
				return nil
			}
			switch node := node.(type) {
			case *hclsyntax.FunctionCallExpr:
				if strings.TrimPrefix(node.Name, "core::") == "sensitive" {
					secret = node.Range()
				}
			case *hclsyntax.LiteralValueExpr:
				if text, err := convert.Convert(node.Val, cty.String); err == nil && text.IsKnown() && !text.IsNull() {
					texts = append(texts, text.AsString())
				}
			}
			return nil
		})
	}
	return texts
}

// bodies returns the blocks of the resource at an address, with those of override files last. It also returns the start
// of the addresses in the resource's module.
func (r *Root) bodies(at string) (module string, bodies []hcl.Body) {
	if r.resources == nil {
		r.resources = map[string]hcl.Blocks{}
	}
	var calls []string
	names := strings.Split(address.WithoutKeys(at), ".")
	for ; len(names) > 2; names = names[2:] {
		calls, module = append(calls, names[1]), module+"module."+names[1]+"."
	}
	if r.resources[module] == nil { // a recovery may ask about thousands of addresses
		for _, file := range hclfile.OverridesLast(configFiles(r.moduleDirs()[strings.Join(calls, ".")])) {
			blocks, _ := hclfile.Blocks(file, resourceBlocks) // the runtime reports an error
			r.resources[module] = append(r.resources[module], blocks...)
		}
	}
	for _, resource := range r.resources[module] {
		if slices.Equal(resource.Labels, names) {
			bodies = append(bodies, resource.Body)
		}
	}
	return module, bodies
}

// resourceIn returns the type and the name with which a reference starts.
func resourceIn(reference hcl.Expression) string {
	if text := hclfile.Literal(reference); text != "" { // JSON has it as a string
		return resourceStart().FindString(text)
	}
	for _, traversal := range reference.Variables() {
		if name, isAttribute := traversal[min(1, len(traversal)-1)].(hcl.TraverseAttr); isAttribute {
			return traversal.RootName() + "." + name.Name
		}
	}
	return ""
}

var resourceStart = lazyregexp.New(`[\w-]+\.[\w-]+`)
