package root

import (
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// TofuOnly is what Terraform misses of a module, because it ignores .tofu and .tofu.json files.
type TofuOnly struct {
	// Files has the names of the module's .tofu and .tofu.json files, sorted.
	Files []string
	// Everything is true if Terraform finds no file at all, or if only Files declare resources or
	// call modules. Terraform would destroy all that OpenTofu has made of the module.
	Everything bool
}

// FindTofuOnly returns what only OpenTofu reads of the module in dir. It returns an error if dir or
// a file in it cannot be read.
func FindTofuOnly(dir string) (TofuOnly, error) {
	names, err := list(dir)
	common := terraform(names)
	only := TofuOnly{Files: slices.DeleteFunc(names, func(name string) bool { return slices.Contains(common, name) })}
	if len(only.Files) == 0 {
		return only, err
	}
	if seen, err := manages(dir, common); seen || err != nil {
		return only, err
	}
	missed, err := manages(dir, only.Files)
	only.Everything = missed || len(common) == 0
	return only, err
}

var managingSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "module", LabelNames: []string{"name"}},
}}

// manages reports whether one of the files may declare a resource or call a module.
func manages(dir string, names []string) (bool, error) {
	for _, name := range names {
		src, err := hclfile.Read(filepath.Join(dir, name))
		if unknown(err) {
			return false, err
		}
		if err != nil {
			return true, nil
		}
		body, diags := hclfile.Parse(src, name)
		if content, _, _ := body.PartialContent(managingSchema); len(content.Blocks) > 0 || diags.HasErrors() {
			return true, nil
		}
	}
	return false, nil
}
