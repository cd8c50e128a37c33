package stackfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
)

// LookUp returns the flag with this long name, of whichever command has it, or nil. The parser tries values on it.
type LookUp func(name string) *pflag.Flag

// parser works on the nodes of the YAML, and never decodes them. So a name such as no or 1.10 stays as it is written.
type parser struct {
	*File
	lookUp LookUp
}

func (p parser) parse(text []byte) error {
	var document, next yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return p.errorAt(1, "it has no stacks")
	} else if err != nil {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if err := decoder.Decode(&next); !errors.Is(err, io.EOF) {
		return p.errorAt(max(next.Line, 1), "it has more than one document")
	}
	var defaults []entry
	err := p.eachKey(document.Content[0], "the file", func(key, value *yaml.Node) (err error) {
		switch key.Value {
		case "defaults":
			defaults, err = p.entries(value, "defaults")
			return err
		case "stacks":
			return p.eachKey(value, "stacks", p.addStack)
		}
		return p.errorAt(key.Line, "unknown key %q%s: the file has defaults and stacks", key.Value, didYouMean(key.Value, []string{"defaults", "stacks"}))
	})
	if err == nil && len(p.Stacks) == 0 {
		return p.errorAt(1, "it has no stacks")
	}
	for i, s := range p.Stacks {
		p.Stacks[i].settings = withDefaults(s.settings, defaults)
	}
	p.Unlisted = Stack{file: p.File, settings: slices.DeleteFunc(defaults, func(e entry) bool { return roles[e.key] != place })}
	return err
}

// withDefaults puts the defaults that a stack does not replace before its own entries.
func withDefaults(own, defaults []entry) []entry {
	isReplaced := func(d entry) bool {
		return slices.ContainsFunc(own, func(e entry) bool { return e.key == d.key || roles[e.key] == source && roles[d.key] == source })
	}
	return append(slices.DeleteFunc(slices.Clone(defaults), isReplaced), own...)
}

// eachKey calls visit for each key of a mapping, which may be left empty. what names the mapping in errors.
func (p parser) eachKey(mapping *yaml.Node, what string, visit func(key, value *yaml.Node) error) error {
	if isNull(mapping) {
		return nil
	}
	if mapping.Kind != yaml.MappingNode {
		return p.errorAt(mapping.Line, "%s: want keys with values, not %s", what, describe(mapping))
	}
	lines := map[string]int{}
	for pair := range slices.Chunk(mapping.Content, 2) {
		key := pair[0]
		if key.Kind != yaml.ScalarNode {
			return p.errorAt(key.Line, "%s: want a key, not %s", what, describe(key))
		}
		if first, isRepeated := lines[key.Value]; isRepeated {
			return p.errorAt(key.Line, "%s has the key %q already, in line %d", what, key.Value, first)
		}
		lines[key.Value] = key.Line
		if err := visit(key, pair[1]); err != nil {
			return err
		}
	}
	return nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

func describe(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode:
		return "keys with values"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.Kind == yaml.AliasNode:
		return "an alias: put what stacks share into defaults"
	case isNull(n), n.Value == "":
		return "nothing"
	}
	return "a single value"
}

func (p parser) addStack(name, settings *yaml.Node) error {
	if len(validation.IsDNS1123Subdomain(name.Value)) > 0 {
		return p.errorAt(name.Line, "%q is not the name of a stack: use lower-case letters, digits, - and .", name.Value)
	}
	own, err := p.entries(settings, name.Value)
	p.Stacks = append(p.Stacks, Stack{Name: name.Value, settings: own, file: p.File})
	return err
}

func (p parser) entries(mapping *yaml.Node, what string) (all []entry, _ error) {
	err := p.eachKey(mapping, what, func(key, value *yaml.Node) error {
		e, err := p.entry(key, value)
		all = append(all, e)
		return err
	})
	return all, err
}

func (p parser) entry(key, value *yaml.Node) (entry, error) {
	e, flag := entry{key: key.Value, line: key.Line}, p.lookUp(key.Value)
	switch {
	case flag == nil:
		return e, p.errorAt(e.line, "unknown key %q%s: a key is the long name of a flag", e.key, didYouMean(e.key, keys()))
	case roles[e.key] == 0:
		return e, p.errorAt(e.line, "%s is not for this file, which any commit can change: give --%[1]s on the command line", e.key)
	}
	values := []*yaml.Node{value}
	if _, isList := flag.Value.(pflag.SliceValue); (isList || relaunch.IsVariable(e.key)) && value.Kind == yaml.SequenceNode {
		values = value.Content
	}
	for _, v := range values {
		if v.Kind != yaml.ScalarNode || isNull(v) || v.Value == "" {
			return e, p.errorAt(v.Line, "%s: want a value as for --%[1]s, not %s", e.key, describe(v))
		}
		text, err := p.checkValue(flag, v.Value)
		if err != nil {
			return e, p.errorAt(v.Line, "%s: %v", e.key, err)
		}
		e.values = append(e.values, text)
	}
	return e, nil
}

// checkValue returns the value for a flag, with a switch as true or false.
func (p parser) checkValue(flag *pflag.Flag, value string) (string, error) {
	if flag.Value.Type() == "bool" {
		isOn, err := strconv.ParseBool(value)
		if err != nil {
			return "", fmt.Errorf("want true or false, not %q", value)
		}
		value = strconv.FormatBool(isOn)
	}
	switch {
	case lifting[flag.Name] == value:
		return "", fmt.Errorf("%s would lift a safeguard, and any commit can change this file: give --%s=%[1]s on the command line", value, flag.Name)
	case isPath(flag.Name, value) && (filepath.IsAbs(value) || !p.mayName(filepath.Join(p.dir, value))):
		return "", fmt.Errorf("%s leads out of the repository's files: want a path relative to this file", value)
	}
	return value, flag.Value.Set(value)
}
