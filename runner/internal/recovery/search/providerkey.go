package search

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/root"
	"github.com/captf/captf-runner/runner/runtime"
)

// addProviderKeys completes the providers that have for_each, because a generated block has to name one instance.
// The JSON of a plan shows neither for_each nor the key. So the key comes from the state in the saved plan, which
// also has the imports, or else from the stored state. A resource's own key says nothing about its provider's.
func (s *Search) addProviderKeys(ctx context.Context, changes []*object.Change) error {
	var open []*object.Change
	hasForEach := map[object.Provider]bool{}
	for _, c := range changes {
		if c.Provider.Alias == "" || c.Provider.ForEach { // for_each needs an alias, and one look for a key is enough
			continue
		}
		if _, known := hasForEach[c.Provider]; !known {
			hasForEach[c.Provider] = declaresForEach(s.moduleDir(c.Provider.Module), c.Provider)
		}
		if hasForEach[c.Provider] {
			c.Provider.ForEach = true
			open = append(open, c)
		}
	}
	if len(open) == 0 {
		return nil
	}
	_, planned, _ := runtime.PlannedStates(s.Dir.Plan()) // there may be no plan, or an encrypted one
	open = object.TakeProviderKeys(open, planned)
	if len(open) == 0 {
		return nil
	}
	stored, err := s.Pull(ctx)
	object.TakeProviderKeys(open, stored.Bytes)
	return err
}

// moduleDir returns where init has found the module at an address, or "" if that is not known.
func (s *Search) moduleDir(module string) string {
	if module == "" {
		return s.Dir.Root
	}
	var installed struct{ Modules []struct{ Key, Dir string } }
	text, err := os.ReadFile(filepath.Join(s.Dir.Data(), "modules", "modules.json"))
	if err != nil || json.Unmarshal(text, &installed) != nil {
		return ""
	}
	for _, m := range installed.Modules {
		if module != "module."+strings.ReplaceAll(m.Key, ".", ".module.") {
			continue
		}
		if filepath.IsAbs(m.Dir) {
			return m.Dir
		}
		return filepath.Join(s.Dir.Root, m.Dir)
	}
	return ""
}

var (
	providerBlocks    = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "provider", LabelNames: []string{"name"}}}}
	providerArguments = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "alias"}, {Name: "for_each"}}}
)

// declaresForEach reports whether a readable file of the module in dir gives a provider for_each. It looks for no
// errors in the files, since the runtime has already made a plan from them.
func declaresForEach(dir string, p object.Provider) bool {
	module, err := root.Scan(dir)
	if err != nil {
		return false
	}
	for _, name := range module.Files {
		src, err := hclfile.Read(filepath.Join(dir, name))
		if err != nil {
			continue
		}
		file, _ := hclfile.Parse(src, name)
		content, _, _ := file.PartialContent(providerBlocks)
		for _, b := range content.Blocks {
			args, _, _ := b.Body.PartialContent(providerArguments)
			if b.Labels[0] != p.Name || len(args.Attributes) < len(providerArguments.Attributes) {
				continue
			}
			if alias, _ := args.Attributes["alias"].Expr.Value(nil); alias.RawEquals(cty.StringVal(p.Alias)) {
				return true
			}
		}
	}
	return false
}
