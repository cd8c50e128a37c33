package search

import (
	"context"
	"encoding/json"
	"io"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/jsonscan"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
)

// schema has the resources, data sources and list resources of a provider that a search may use, by type.
type schema struct{ resources, sources, lists map[string]block }

// block is the schema of a resource, a data source, a list resource or a nested block.
type block struct {
	Attributes map[string]attribute
	Blocks     map[string]struct {
		Least int `json:"min_items"`
		Block block
	} `json:"block_types"`
}

type attribute struct {
	Required, Optional bool
	Nested             block `json:"nested_type"`
	Type               json.RawMessage
}

func (a attribute) isMap() bool {
	var parts []json.RawMessage
	return json.Unmarshal(a.Type, &parts) == nil && len(parts) > 0 && string(parts[0]) == `"map"`
}

// HasDeleteTimeout reports whether a resource has the argument timeouts.delete, which shows that its provider waits
// for a delete. Its type has to be among [Search.Types].
func (s *Search) HasDeleteTimeout(ctx context.Context, c object.Change) (bool, error) {
	schema, err := s.schemaOf(ctx, Create{Change: c})
	resource := schema.resources[c.Type]
	_, inBlock := resource.Blocks["timeouts"].Block.Attributes["delete"]
	_, inAttribute := resource.Attributes["timeouts"].Nested.Attributes["delete"]
	return inBlock || inAttribute, err
}

// Dynamic returns the arguments and blocks of a resource that have no fixed type. Its type has to be among [Search.Types].
func (s *Search) Dynamic(ctx context.Context, c object.Change) ([]string, error) {
	if !provider.MayBeDynamic(c.Type) {
		return nil, nil
	}
	schema, err := s.schemaOf(ctx, Create{Change: c})
	return schema.resources[c.Type].dynamic(), err
}

func (b block) dynamic() (names []string) {
	for name, a := range b.Attributes {
		if strings.Contains(string(a.Type), `"dynamic"`) || a.Nested.dynamic() != nil {
			names = append(names, name)
		}
	}
	for name, nested := range b.Blocks {
		if nested.Block.dynamic() != nil {
			names = append(names, name)
		}
	}
	return names
}

// schemaOf returns the schema of the provider of a create.
func (s *Search) schemaOf(ctx context.Context, c Create) (schema, error) {
	if s.schemas != nil {
		return s.schemas[c.Provider.Source], nil
	}
	s.schemas = map[string]schema{}
	wanted := map[string]bool{}
	for kind := range s.Types {
		listing, _ := provider.ListingOf(kind)
		wanted[kind], wanted[listing.Source] = true, true
	}
	err := s.Runtime.Read(ctx, step.Reading{Name: step.Schema, Args: []string{"providers", "schema", "-json"}, Limit: commandTime}, func(out io.Reader) error {
		return readSchemas(out, wanted, s.schemas)
	})
	return s.schemas[c.Provider.Source], err
}

func readSchemas(out io.Reader, wanted map[string]bool, into map[string]schema) error {
	s := jsonscan.New(out)
	return s.Object(func(key []byte) error {
		if string(key) != "provider_schemas" {
			return s.Skip()
		}
		return s.Object(func(source []byte) error {
			of := schema{resources: map[string]block{}, sources: map[string]block{}, lists: map[string]block{}}
			into[string(source)] = of
			return s.Object(func(part []byte) error {
				blocks := map[string]map[string]block{"resource_schemas": of.resources, "data_source_schemas": of.sources, "list_resource_schemas": of.lists}[string(part)]
				if blocks == nil {
					return s.Skip()
				}
				return s.Object(func(kind []byte) error {
					if !wanted[string(kind)] {
						return s.Skip()
					}
					var one struct{ Block block }
					err := s.Decode(&one)
					blocks[string(kind)] = one.Block
					return err
				})
			})
		})
	})
}

// body is the content of a generated block, in the JSON syntax of a configuration.
type body map[string]json.RawMessage

func encode[T string | []string | map[string]string | body | map[string]body | map[string]map[string]body](v T) json.RawMessage {
	data, _ := json.Marshal(v) // cannot fail for these types
	return data
}

// arguments returns the values for a data or list block with the schema b: the arguments that b requires, and the
// identifying arguments of the create that b accepts. The tags go into the argument tagsName. It returns false if b
// requires something that the plan does not have.
func (b block) arguments(c Create, tagsName string) (body, bool) {
	args, identity, tags := body{}, c.Identity(), map[string]string{}
	for path, value := range identity {
		if key, isTag := strings.CutPrefix(path, provider.Of(c.Type).Tags()+"."); isTag {
			tags[address.Literal(key)] = address.Literal(value)
		}
	}
	for name, a := range b.Attributes {
		switch {
		case name == tagsName && len(tags) > 0 && a.isMap() && (a.Optional || a.Required):
			args[name] = encode(tags)
		case a.Required && c.After[name] == "":
			return nil, false
		case a.Required, a.Optional && identity[name] != "":
			args[name] = encode(address.Literal(c.After[name]))
		}
	}
	for _, nested := range b.Blocks {
		if nested.Least > 0 {
			return nil, false
		}
	}
	return args, true
}

// narrows reports whether the arguments include more than places, such as the region, so that they can single out an
// object.
func (args body) narrows(c Create) bool {
	for name := range args {
		if !c.IsPlace(name) {
			return true
		}
	}
	return false
}
