package input

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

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
	var calls []string
	names, module := strings.Split(address.WithoutKeys(at), "."), ""
	for ; len(names) > 2; names = names[2:] {
		calls, module = append(calls, names[1]), module+"module."+names[1]+"."
	}
	for _, file := range configFiles(r.moduleDirs()[strings.Join(calls, ".")]) {
		resources, _ := hclfile.Blocks(file, resourceBlocks) // the runtime reports an error
		for _, resource := range resources {
			if slices.Equal(resource.Labels, names) {
				triggers = append(triggers, triggersIn(module, resource.Body)...)
			}
		}
	}
	return triggers
}

func triggersIn(module string, resource hcl.Body) (triggers []string) {
	content, _, _ := resource.PartialContent(metaBlocks)
	for _, block := range content.Blocks {
		if list := hclfile.Argument(block.Body, "replace_triggered_by"); list != nil {
			items, _ := hcl.ExprList(list)
			for _, item := range items {
				triggers = append(triggers, module+resourceIn(item))
			}
		}
	}
	return triggers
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
