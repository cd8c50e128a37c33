package usage

import (
	"cmp"
	"maps"
	"path"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Provider is one configuration of a provider: a block, or the empty one that the runtime assumes without a block.
type Provider struct {
	// Type is the last part of the provider's source, such as aws.
	Type string
	// Arguments has the values of the arguments, which may be unknown, and true for each kind of nested block.
	Arguments map[string]cty.Value
	// IsUsed is true if a resource or a data source has this configuration.
	IsUsed bool
}

// addProviders records the module's provider blocks, and which configurations its resources use.
func (s *scope) addProviders() {
	s.providers = map[string]*Provider{}
	for _, block := range s.module.blocks {
		if block.Type == "provider" {
			s.addProvider(block)
		}
	}
	for _, block := range s.module.blocks {
		if len(block.Labels) == 2 {
			implied, _, _ := strings.Cut(block.Labels[0], "_")
			s.provider(cmp.Or(providerName(hclfile.Argument(block.Body, "provider")), implied)).IsUsed = true
		}
	}
}

func (s *scope) addProvider(block *hcl.Block) {
	arguments := map[string]cty.Value{}
	attributes, _ := block.Body.JustAttributes() // the error is about nested blocks
	for name, a := range attributes {
		if name != "alias" && name != "version" {
			arguments[name] = s.eval(a.Expr)
		}
	}
	if native, ok := block.Body.(*hclsyntax.Body); ok {
		for _, nested := range native.Blocks {
			arguments[nested.Type] = cty.True
		}
	}
	if len(arguments) == 0 && s.caller != nil { // such a block only stands for the caller's
		return
	}
	name := strings.TrimSuffix(block.Labels[0]+"."+hclfile.Literal(hclfile.Argument(block.Body, "alias")), ".")
	maps.Copy(s.declareProvider(name).Arguments, arguments) // an override file adds to a block
}

func (s *scope) declareProvider(name string) *Provider {
	if s.providers[name] == nil {
		local, _, _ := strings.Cut(name, ".")
		s.providers[name] = &Provider{Type: s.module.providerType(local), Arguments: map[string]cty.Value{}}
		s.Providers = append(s.Providers, s.providers[name])
	}
	return s.providers[name]
}

// provider returns the configuration that a name such as aws.east means in this module.
func (s *scope) provider(name string) *Provider {
	if s.providers[name] != nil || s.caller == nil {
		return s.declareProvider(name)
	}
	if passed := s.caller.module.calls[s.path[len(s.path)-1]]["providers"]; passed != nil {
		pairs, _ := hcl.ExprMap(passed.Expr)
		for _, pair := range pairs {
			if providerName(pair.Key) == name {
				return s.caller.provider(providerName(pair.Value))
			}
		}
	}
	return s.caller.provider(name)
}

// providerName returns the configuration that a reference names, without the key of an instance. e may be nil.
func providerName(e hcl.Expression) string {
	if indexed, ok := e.(*hclsyntax.IndexExpr); ok {
		e = indexed.Collection
	}
	if e == nil {
		return ""
	}
	steps, diags := hcl.AbsTraversalForExpr(e)
	if diags.HasErrors() {
		name, _, _ := strings.Cut(hclfile.Literal(e), "[")
		return name
	}
	if alias, ok := steps[min(1, len(steps)-1)].(hcl.TraverseAttr); ok {
		return steps.RootName() + "." + alias.Name
	}
	return steps.RootName()
}

var requirements = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "required_providers"}}}

// providerType returns the type of the provider that has this name in the module.
func (m *module) providerType(local string) string {
	kind := local
	for _, block := range m.blocks {
		if block.Type != "terraform" {
			continue
		}
		content, _, _ := block.Body.PartialContent(requirements)
		for _, required := range content.Blocks {
			entry := hclfile.Argument(required.Body, local)
			if entry == nil {
				continue
			}
			pairs, _ := hcl.ExprMap(entry) // the older form has only a version
			for _, pair := range pairs {
				if hclfile.Literal(pair.Key) == "source" {
					kind = path.Base(hclfile.Literal(pair.Value))
				}
			}
		}
	}
	return kind
}
