package root

import (
	"bytes"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// ProvisionerInputs says what the provisioners of these resources refer to, by way of locals, the arguments
// of module calls and outputs. Resources are addresses without keys. An input is a variable of the root, such
// as var.env, or a resource or a data source, followed by the attribute if the reference names one.
//
// found is false if none of the resources has a provisioner. complete is false if a file is too large to
// be parsed, so that there may be more of either. The tree must have the root.
func (t Tree) ProvisionerInputs(resources []string) (inputs []string, found, complete bool, err error) {
	g := referenceGraph{tree: t, modules: map[string]*referrers{}, visited: map[string]bool{}, inputs: map[string]bool{}}
	for _, resource := range resources {
		var path []string
		names := strings.Split(resource, ".")
		for len(names) > 3 && names[0] == "module" {
			path, names = append(path, names[1]), names[2:]
		}
		module := strings.Join(path, ".")
		if !g.mayProvision(module) {
			continue
		}
		node := "provisioner." + strings.Join(names, ".")
		if _, has := g.module(module).refer[node]; has {
			found = true
			g.visit(module, node)
		}
	}
	return slices.Sorted(maps.Keys(g.inputs)), found, !g.incomplete, g.err
}

// referenceGraph follows references through the modules of a tree. It parses a module once it is reached.
type referenceGraph struct {
	tree            Tree
	modules         map[string]*referrers // the modules that were loaded, by directory
	visited, inputs map[string]bool
	incomplete      bool
	err             error
}

// referrers holds the references that the parts of one module make. The keys of refer name the parts: local.NAME,
// output.NAME, argument.CALL.NAME, and provisioner.TYPE.NAME for all provisioners of a resource. Each reference is
// stored as its leading names, such as ["var", "env"].
type referrers struct {
	sources    map[string][]byte
	provisions bool                  // one of the files contains the word "provisioner"
	refer      map[string][][]string // nil until the sources are parsed
}

func (g *referenceGraph) load(path string) *referrers {
	dir, installed := g.tree[path]
	if m := g.modules[dir]; m != nil {
		return m
	}
	m := &referrers{sources: map[string][]byte{}}
	g.modules[dir] = m
	if !installed { // the module's call was removed, and its provisioners with it
		return m
	}
	names, err := list(dir)
	if unknown(err) {
		g.err = err
	}
	for _, name := range names {
		src, err := hclfile.Read(filepath.Join(dir, name))
		switch {
		case unknown(err):
			g.err = err
		case errors.Is(err, hclfile.ErrTooLarge):
			g.incomplete = true
		case err == nil:
			m.sources[name] = src
			m.provisions = m.provisions || bytes.Contains(src, []byte("provisioner"))
		}
	}
	return m
}

func (g *referenceGraph) mayProvision(path string) bool { return g.load(path).provisions }

var referrerSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "module", LabelNames: []string{"name"}},
	{Type: "output", LabelNames: []string{"name"}},
	{Type: "locals"},
	{Type: "removed"},
}}

func (g *referenceGraph) module(path string) *referrers {
	m := g.load(path)
	if m.refer != nil {
		return m
	}
	m.refer = map[string][][]string{}
	for name, src := range m.sources {
		body, _ := hclfile.Parse(src, name)
		content, _, _ := body.PartialContent(referrerSchema)
		for _, block := range content.Blocks {
			m.add(block)
		}
	}
	return m
}

func (m *referrers) add(block *hcl.Block) {
	if block.Type == "resource" || block.Type == "removed" {
		m.addProvisioners(block)
		return
	}
	attributes, _ := block.Body.JustAttributes() // the error is about nested blocks, such as precondition
	for name, a := range attributes {
		node := "local." + name
		switch block.Type {
		case "module":
			node = "argument." + block.Labels[0] + "." + name
		case "output":
			node = "output." + block.Labels[0]
		}
		m.refer[node] = append(m.refer[node], referencesIn(a.Expr)...)
	}
}

var provisionerSchema = &hcl.BodySchema{
	Attributes: []hcl.AttributeSchema{{Name: "for_each"}, {Name: "from"}},
	Blocks:     []hcl.BlockHeaderSchema{{Type: "provisioner", LabelNames: []string{"type"}}, {Type: "connection"}},
}

// addProvisioners records the references in the provisioners of a resource block or a removed block. It adds to those
// that are known, because an override file may have some of the resource's provisioners.
func (m *referrers) addProvisioners(block *hcl.Block) {
	content, _, _ := block.Body.PartialContent(provisionerSchema)
	self := block.Labels
	if from := content.Attributes["from"]; block.Type == "removed" && from != nil {
		traversal, _ := hcl.AbsTraversalForExpr(from.Expr) // the runtime has accepted it
		self = namesOf(traversal)
	}
	resource := strings.Join(self, ".")
	if each := content.Attributes["for_each"]; each != nil {
		m.refer["each."+resource] = append(m.refer["each."+resource], referencesIn(each.Expr)...)
	}
	for _, inner := range content.Blocks {
		references := m.refer["provisioner."+resource]
		for _, names := range referencesInBody(inner.Body) {
			switch names[0] {
			case "self":
				names = slices.Concat(self, names[1:])
			case "each":
				names = slices.Concat([]string{"each"}, self)
			}
			references = append(references, names)
		}
		m.refer["provisioner."+resource] = references
	}
}

func referencesInBody(body hcl.Body) (all [][]string) {
	attributes, _ := body.JustAttributes() // in JSON, these include the nested blocks
	for _, a := range attributes {
		all = append(all, referencesIn(a.Expr)...)
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, block := range native.Blocks {
			all = append(all, referencesInBody(block.Body)...)
		}
	}
	return all
}

func referencesIn(e hcl.Expression) (all [][]string) {
	for _, traversal := range e.Variables() {
		all = append(all, namesOf(traversal))
	}
	return all
}

// namesOf returns the names in a reference up to its first index, which may be a key or an attribute.
func namesOf(traversal hcl.Traversal) (names []string) {
	for _, step := range traversal {
		switch step := step.(type) {
		case hcl.TraverseRoot:
			names = append(names, step.Name)
		case hcl.TraverseAttr:
			names = append(names, step.Name)
		default:
			return names
		}
	}
	return names
}

// visit follows the references of one part of the module at path.
func (g *referenceGraph) visit(path, node string) {
	if g.visited[path+" "+node] {
		return
	}
	g.visited[path+" "+node] = true
	for _, names := range g.module(path).refer[node] {
		g.follow(path, node, names)
	}
}

func (g *referenceGraph) follow(path, from string, names []string) {
	if len(names) < 2 { // a keyword, such as the value of when
		return
	}
	start := func(n int) string { return strings.Join(names[:min(n, len(names))], ".") }
	switch kind := names[0]; {
	case kind == "local":
		g.visit(path, start(2))
	case kind == "var" && path == "":
		g.inputs[start(2)] = true
	case kind == "var":
		dot := strings.LastIndexByte(path, '.')
		g.visit(path[:max(dot, 0)], "argument."+path[dot+1:]+"."+names[1])
	case kind == "each" && strings.HasPrefix(from, "argument."):
		g.visit(path, from[:strings.LastIndexByte(from, '.')]+".for_each")
	case kind == "each":
		g.visit(path, start(3))
	case kind == "module":
		called := strings.TrimPrefix(path+"."+names[1], ".")
		for node := range g.module(called).refer {
			output, isOutput := strings.CutPrefix(node, "output.")
			if isOutput && (len(names) == 2 || names[2] == output) {
				g.visit(called, node)
			}
		}
	case kind == "data":
		g.inputs[addressOf(path)+start(4)] = true
	case !slices.Contains([]string{"count", "ephemeral", "path", "terraform", "tofu"}, kind):
		g.inputs[addressOf(path)+start(3)] = true
	}
}

// addressOf returns the prefix of the resource addresses in the module at path, such as "module.a.module.b." for a.b.
func addressOf(path string) string {
	if path == "" {
		return ""
	}
	return "module." + strings.ReplaceAll(path, ".", ".module.") + "."
}
