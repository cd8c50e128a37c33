package root

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// declarations is what one file declares.
type declarations struct {
	backend       *Backend
	settings      hcl.Body // the body of the backend block
	cloud         *Location
	variables     map[string]Variable
	setsEphemeral []string // the variables whose block has that argument, whatever its value
	providers     []string
}

var (
	fileSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "terraform"},
		{Type: "variable", LabelNames: []string{"name"}},
	}}
	terraformSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "backend", LabelNames: []string{"type"}},
		{Type: "cloud"},
		{Type: "required_providers"},
	}}
	variableSchema = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{
		{Name: "sensitive"},
		{Name: "ephemeral"},
		{Name: "type"},
		{Name: "default"},
	}}
)

// declarationsOf reads what a configuration file declares. The result whole is false if the file could not be parsed
// completely, and so may declare more than was found.
func declarationsOf(path string) (d declarations, whole bool, err error) {
	d.variables = make(map[string]Variable)
	src, err := hclfile.Read(path)
	if unknown(err) {
		return d, false, err
	}
	if err != nil {
		return d, false, nil
	}
	name := filepath.Base(path)
	body, diags := hclfile.Parse(src, name)
	content, _, more := body.PartialContent(fileSchema)
	diags = append(diags, more...)
	for _, block := range content.Blocks {
		switch block.Type {
		case "terraform":
			diags = append(diags, d.addSettings(block.Body, name)...)
		case "variable":
			diags = append(diags, d.addVariable(block, src)...)
		}
	}
	return d, !diags.HasErrors(), nil
}

// addSettings reads a terraform block.
func (d *declarations) addSettings(body hcl.Body, file string) hcl.Diagnostics {
	content, _, diags := body.PartialContent(terraformSchema)
	for _, block := range content.Blocks {
		where := Location{File: file, Line: block.DefRange.Start.Line}
		switch {
		case block.Type == "backend" && d.backend == nil:
			d.settings = block.Body
			d.backend = &Backend{Type: block.Labels[0], Location: where}
		case block.Type == "cloud" && d.cloud == nil:
			d.cloud = &where
		case block.Type == "required_providers":
			required, _ := block.Body.JustAttributes() // the runtime reports what else is in it
			d.providers = append(d.providers, slices.Sorted(maps.Keys(required))...)
		}
	}
	return diags
}

func (d *declarations) addVariable(block *hcl.Block, src []byte) hcl.Diagnostics {
	content, _, diags := block.Body.PartialContent(variableSchema)
	v := d.variables[block.Labels[0]]
	for _, a := range content.Attributes {
		v.Sensitive = v.Sensitive || marksSecret(a)
	}
	if a := content.Attributes["ephemeral"]; a != nil {
		v.Ephemeral = marksSecret(a)
		d.setsEphemeral = append(d.setsEphemeral, block.Labels[0])
	}
	sensitive := content.Attributes["sensitive"]
	if sensitive != nil && plainlyFalse(sensitive.Expr) {
		value, _ := sensitive.Expr.Value(nil)
		v.NotSensitive = !value.IsNull()
	}
	if a := content.Attributes["type"]; a != nil {
		v.Type = typeText(a.Expr, src)
	}
	if a := content.Attributes["default"]; a != nil {
		v.Default = leaves(a.Expr)
	}
	d.variables[block.Labels[0]] = v
	return diags
}

// secretMarks are the arguments by which a variable says that its value is secret.
var secretMarks = []string{"sensitive", "ephemeral"}

func marksSecret(a *hcl.Attribute) bool {
	return slices.Contains(secretMarks, a.Name) && !plainlyFalse(a.Expr)
}

// plainlyFalse reports whether e is false, "false" or null. Anything else may make a variable
// sensitive.
func plainlyFalse(e hcl.Expression) bool {
	v, diags := e.Value(nil)
	switch {
	case diags.HasErrors() || !v.IsKnown():
		return false
	case v.IsNull():
		return true
	}
	switch v.Type().FriendlyName() {
	case "bool":
		return v.False()
	case "string":
		return v.AsString() == "false"
	}
	return false
}

// typeText returns a type constraint as it is written: an expression, or in JSON a string that
// contains one.
func typeText(e hcl.Expression, src []byte) string {
	if text, isString := hclfile.Text(e, nil); isString {
		return text
	}
	if r := e.Range(); r.CanSliceBytes(src) {
		return string(r.SliceBytes(src))
	}
	return ""
}
