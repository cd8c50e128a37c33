package root

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Outline lists a module's resources, module calls and outputs. It covers the files that either runtime reads, as far
// as they can be parsed.
type Outline struct {
	// Resources has the managed resources, as TYPE.NAME.
	Resources []string
	// Calls maps the name of each module call to its source. The source is empty unless it is a plain string.
	Calls map[string]string
	// Moved has the addresses in moved and removed blocks, as they are written.
	Moved []string
	// Imports has the places of the import blocks.
	Imports []Location
	// Outputs has the outputs by their names.
	Outputs map[string]Output
}

// Output is a declared output.
type Output struct {
	Value     string // the expression as it is written; in JSON, the text of its string
	Sensitive bool
}

var outlineSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "module", LabelNames: []string{"name"}},
	{Type: "output", LabelNames: []string{"name"}},
	{Type: "moved"},
	{Type: "removed"},
	{Type: "import"},
}}

// ReadOutline reads the configuration files at the top level of dir.
func ReadOutline(dir string) (Outline, error) {
	o := Outline{Calls: map[string]string{}, Outputs: map[string]Output{}}
	names, err := list(dir)
	if err != nil {
		return o, fmt.Errorf("module: %w", err)
	}
	for _, name := range hclfile.OverridesLast(names) {
		src, err := hclfile.Read(filepath.Join(dir, name))
		if unknown(err) {
			return o, fmt.Errorf("module: %w", err)
		}
		if err != nil { // the file may be too large or nested too deeply for the parser
			continue
		}
		body, _ := hclfile.Parse(src, name)
		content, _, _ := body.PartialContent(outlineSchema)
		for _, block := range content.Blocks {
			o.add(block, name, src)
		}
	}
	return o, nil
}

func (o *Outline) add(block *hcl.Block, file string, src []byte) {
	switch block.Type {
	case "resource":
		o.Resources = append(o.Resources, strings.Join(block.Labels, "."))
	case "module":
		name := block.Labels[0]
		source := hclfile.Literal(hclfile.Argument(block.Body, "source"))
		o.Calls[name] = cmp.Or(source, o.Calls[name]) // an override file may omit the source
	case "output":
		output := o.Outputs[block.Labels[0]]
		content, _, _ := block.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "value"}, {Name: "sensitive"}}})
		if a := content.Attributes["value"]; a != nil {
			output.Value = typeText(a.Expr, src)
		}
		if a := content.Attributes["sensitive"]; a != nil {
			output.Sensitive = marksSecret(a)
		}
		o.Outputs[block.Labels[0]] = output
	case "import":
		o.Imports = append(o.Imports, Location{File: file, Line: block.DefRange.Start.Line})
	default:
		for _, name := range []string{"from", "to"} {
			if e := hclfile.Argument(block.Body, name); e != nil {
				o.Moved = append(o.Moved, typeText(e, src))
			}
		}
	}
}

// Declares reports whether the module has a block for an address without keys: its resource, or the
// call of the first module in it.
func (o Outline) Declares(address string) bool {
	if rest, called := strings.CutPrefix(address, "module."); called {
		name, _, _ := strings.Cut(rest, ".")
		_, declared := o.Calls[name]
		return declared
	}
	return slices.Contains(o.Resources, address)
}
