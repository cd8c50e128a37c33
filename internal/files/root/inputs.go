package root

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Inputs has every value that variables files give to the variables of a root, also those that a
// later file overrides. The zero value has none.
type Inputs struct{ given scope }

// Add adds the values of a file. The error for an invalid one has its name and the position, but
// nothing of its content, which may be secret.
func (in *Inputs) Add(f VarFile) error {
	if in.given == nil {
		in.given = scope{}
	}
	if hclfile.IsJSON(f.Ext()) {
		return in.addJSON(f)
	}
	attributes, err := f.attributes()
	for name, a := range attributes {
		in.given.add(name, func() []cty.Value { return constant(a.Expr) })
	}
	return err
}

func (f VarFile) attributes() (hcl.Attributes, error) {
	return hclfile.Attributes(f.Content, f.Name, false)
}

// members parses a JSON variables file into its top-level members. It does not use HCL's parser, which takes too much
// memory for the large files that controllers render.
func (f VarFile) members() (members map[string]json.RawMessage, err error) {
	err = json.Unmarshal(f.Content, &members)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		lines := bytes.Split(f.Content[:max(syntax.Offset-1, 0)], []byte("\n"))
		return nil, fmt.Errorf("%s is not valid JSON at line %d, column %d", f.Name, len(lines), utf8.RuneCount(lines[len(lines)-1])+1)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a JSON object", f.Name)
	}
	return members, nil
}

func (in *Inputs) addJSON(f VarFile) error {
	members, err := f.members()
	for name, text := range members {
		in.given.add(name, func() []cty.Value {
			var v ctyjson.SimpleJSONValue
			if v.UnmarshalJSON(text) != nil {
				return nil // a key occurs twice, which the runtime rejects
			}
			return []cty.Value{v.Value}
		})
	}
	return err
}

// Names returns the names of the variables that have a value, sorted.
func (in *Inputs) Names() []string { return slices.Sorted(maps.Keys(in.given)) }

// Leaves returns the strings and numbers in the values of a variable, at any depth.
func (in *Inputs) Leaves(name string) []string { return leavesOf(in.given.values(name)) }
