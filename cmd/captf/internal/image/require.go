package image

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/root"
)

// requirement is a provider that the module needs.
type requirement struct {
	source      string   // host/namespace/type
	constraints []string // from all modules together
	locked      string   // version in the lock file, if any
}

// registries maps each runtime to the registry for sources without a host.
var registries = map[string]string{OpenTofu: "registry.opentofu.org", Terraform: "registry.terraform.io"}

// builtIn is the provider that is built into both runtimes.
const builtIn = "terraform"

// requirements returns the providers of a module and of the local modules that it calls, sorted by
// source. The kind of runtime decides the default registry; it may be empty.
func requirements(dir, kind string) ([]requirement, error) {
	r := reader{kind: kind, found: map[string]*requirement{}, seen: map[string]bool{}}
	if err := r.module(dir, dir); err != nil {
		return nil, err
	}
	if err := r.lockFile(filepath.Join(dir, root.LockFile)); err != nil {
		return nil, err
	}
	var all []requirement
	for _, one := range r.found {
		all = append(all, *one)
	}
	slices.SortFunc(all, func(a, b requirement) int { return strings.Compare(a.source, b.source) })
	return all, nil
}

// reader collects requirements.
type reader struct {
	kind  string
	found map[string]*requirement
	seen  map[string]bool
}

func (r *reader) add(source string) *requirement {
	source = r.full(source)
	if r.found[source] == nil {
		r.found[source] = &requirement{source: source}
	}
	return r.found[source]
}

// full returns a source with its host and namespace: "aws" is hashicorp/aws in the registry of the
// runtime.
func (r *reader) full(source string) string {
	parts := strings.Split(strings.ToLower(source), "/")
	if len(parts) == 1 {
		parts = append([]string{"hashicorp"}, parts...)
	}
	if len(parts) == 2 {
		parts = append([]string{cmp.Or(registries[r.kind], registries[OpenTofu])}, parts...)
	}
	return strings.Join(parts, "/")
}

var (
	moduleSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "terraform"}, {Type: "provider", LabelNames: []string{"name"}}, {Type: "module", LabelNames: []string{"name"}},
		{Type: "resource", LabelNames: []string{"type", "name"}}, {Type: "data", LabelNames: []string{"type", "name"}},
		{Type: "ephemeral", LabelNames: []string{"type", "name"}},
	}}
	terraformSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "required_providers"}}}
)

// scan reads a module as this kind of runtime does.
func scan(dir, kind string) (*root.Module, error) {
	if kind == Terraform {
		return root.ScanTerraform(dir)
	}
	return root.Scan(dir)
}

// module reads the module in dir and the local modules that it calls. A call of a module outside the directory top is
// an error.
func (r *reader) module(dir, top string) error {
	if r.seen[dir] {
		return nil
	}
	r.seen[dir] = true
	m, err := scan(dir, r.kind)
	if err != nil {
		return err
	}
	d := declared{required: map[string][]hcl.Expression{}, calls: map[string]string{}, users: map[string]string{}}
	for _, name := range hclfile.OverridesLast(m.Files) {
		blocks, err := hclfile.Blocks(filepath.Join(dir, name), moduleSchema)
		// a file that is too large for our parser is no error for a runtime
		if err != nil && !errors.Is(err, hclfile.ErrTooLarge) {
			return errors.New(strings.TrimPrefix(err.Error(), top+string(filepath.Separator)))
		}
		for _, block := range blocks {
			d.add(block, hclfile.IsOverride(name))
		}
	}
	for name, entries := range d.required {
		for _, entry := range entries {
			r.require(name, entry)
		}
	}
	for _, name := range d.users {
		if d.required[name] == nil && name != builtIn {
			r.add(name)
		}
	}
	for _, source := range slices.Sorted(maps.Values(d.calls)) {
		if strings.HasPrefix(source, "./") || strings.HasPrefix(source, "../") {
			if err := r.call(filepath.Join(dir, source), top); err != nil {
				return err
			}
		}
	}
	return nil
}

// declared is what the files of one module say about providers.
type declared struct {
	required map[string][]hcl.Expression // the entries of required_providers, by local name
	calls    map[string]string           // the source of each module call
	users    map[string]string           // the local name of the provider that each block uses
}

// add records what one block says about providers. overrides is true for a block in an override file. Such a block
// replaces a whole entry of required_providers, but in other blocks only the arguments that it has.
func (d declared) add(block *hcl.Block, overrides bool) {
	at := block.Type + "." + strings.Join(block.Labels, ".")
	switch block.Type {
	case "terraform":
		content, _, _ := block.Body.PartialContent(terraformSchema)
		for _, required := range content.Blocks {
			entries, _ := required.Body.JustAttributes()
			for name, entry := range entries {
				if overrides {
					delete(d.required, name)
				}
				d.required[name] = append(d.required[name], entry.Expr)
			}
		}
	case "module":
		d.calls[at] = cmp.Or(hclfile.Literal(hclfile.Argument(block.Body, "source")), d.calls[at])
	case "provider":
		d.users[at] = block.Labels[0]
	default:
		implied, _, _ := strings.Cut(block.Labels[0], "_")
		d.users[at] = cmp.Or(namedProvider(block), d.users[at], implied)
	}
}

func (r *reader) call(dir, top string) error {
	if rel, err := filepath.Rel(top, dir); err != nil || strings.HasPrefix(rel, "..") {
		return fmt.Errorf("the module calls %s, which is outside of it", path.Base(dir))
	}
	return r.module(dir, top)
}

// namedProvider returns the local name in the argument provider of a resource, if it has one.
func namedProvider(block *hcl.Block) string {
	if e := hclfile.Argument(block.Body, "provider"); e != nil {
		if traversal, diags := hcl.AbsTraversalForExpr(e); !diags.HasErrors() {
			return traversal.RootName()
		}
	}
	return ""
}

// require adds an entry of required_providers.
func (r *reader) require(name string, entry hcl.Expression) {
	settings := map[string]string{"source": name, "version": hclfile.Literal(entry)} // the old form is only a version
	pairs, _ := hcl.ExprMap(entry)
	for _, pair := range pairs {
		settings[hclfile.Literal(pair.Key)] = hclfile.Literal(pair.Value)
	}
	if settings["source"] == "" || strings.HasPrefix(settings["source"], "terraform.io/builtin/") { // an expression is not evaluated
		return
	}
	one := r.add(settings["source"])
	if constraint := settings["version"]; constraint != "" {
		one.constraints = append(one.constraints, constraint)
	}
}

// lockFile adds the versions from the module's lock file, if there is one.
func (r *reader) lockFile(path string) error {
	// the lock file's blocks are called provider too, so the same schema fits
	blocks, err := hclfile.Blocks(path, moduleSchema)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, block := range blocks.OfType("provider") {
		if one := r.found[r.full(block.Labels[0])]; one != nil {
			one.locked = hclfile.Literal(hclfile.Argument(block.Body, "version"))
		}
	}
	return err
}
