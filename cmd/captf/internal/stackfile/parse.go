package stackfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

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
	if err := p.resolveAliases(&document); err != nil {
		return err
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
		if strings.HasPrefix(key.Value, "x-") && value.Anchor != "" { // its keys are checked in each stack that uses it
			return nil
		}
		return p.errorAt(key.Line, "unknown key %q%s: the file has defaults and stacks, and anchors such as x-common: &common", key.Value, didYouMean(key.Value, []string{"defaults", "stacks"}))
	})
	if err != nil {
		return err
	}
	if len(p.Stacks) == 0 {
		return p.errorAt(1, "it has no stacks")
	}
	for i, s := range p.Stacks {
		p.Stacks[i].settings = inherit(s.settings, defaults)
	}
	p.Unlisted = Stack{file: p.File, settings: slices.DeleteFunc(defaults, func(e entry) bool { return roles[e.key] != kubeTarget })}
	p.setStacks(p.Stacks)
	return p.putInOrder()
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
	case isNull(n), n.Value == "":
		return "nothing"
	}
	return "a single value"
}

func isStackName(text string) bool { return len(validation.IsDNS1123Subdomain(text)) == 0 }

func (p parser) addStack(name, settings *yaml.Node) error {
	if !isStackName(name.Value) {
		return p.errorAt(name.Line, "%q is not the name of a stack: use lower-case letters, digits, - and .", name.Value)
	}
	own, err := p.entries(settings, name.Value)
	p.Stacks = append(p.Stacks, Stack{Name: name.Value, settings: own, file: p.File})
	return err
}

// entries returns the entries of a mapping, with those that it merges with <<. As YAML defines, its own keys win, and
// then those of the earlier mappings.
func (p parser) entries(mapping *yaml.Node, what string) (all []entry, _ error) {
	var merged []*yaml.Node
	err := p.eachKey(mapping, what, func(key, value *yaml.Node) error {
		if key.ShortTag() == "!!merge" {
			merged = items(value)
			return nil
		}
		e, err := p.entry(key, value)
		all = append(all, e)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, base := range merged {
		inherited, err := p.entries(base, "<<")
		if err != nil {
			return nil, err
		}
		all = inherit(all, inherited)
	}
	return all, nil
}

// items returns the items of a list, or else the node itself.
func items(n *yaml.Node) []*yaml.Node {
	if n.Kind == yaml.SequenceNode {
		return n.Content
	}
	return []*yaml.Node{n}
}

func isRepeatable(flag *pflag.Flag) bool {
	_, isList := flag.Value.(pflag.SliceValue)
	return isList || relaunch.IsVariable(flag.Name)
}

func isEmpty(n *yaml.Node) bool {
	return isNull(n) || n.Kind != yaml.MappingNode && n.Value == "" && len(n.Content) == 0
}

func (p parser) entry(key, value *yaml.Node) (entry, error) {
	e, flag := entry{key: key.Value, line: key.Line}, p.lookUp(key.Value)
	switch {
	case flag == nil:
		return e, p.errorAt(e.line, "unknown key %q%s: a key is the long name of a flag", e.key, didYouMean(e.key, keys()))
	case roles[e.key] == 0:
		return e, p.errorAt(e.line, "%s is not for this file, which any commit can change: give --%[1]s on the command line", e.key)
	case slices.Contains(mayBeNone, e.key) && isEmpty(value):
		return e, nil
	}
	e.isList = isRepeatable(flag)
	values := []*yaml.Node{value}
	if e.isList {
		values = items(value)
	}
	for _, v := range values {
		if v.Kind == yaml.MappingNode && (e.key == "var" || e.key == VarFrom || e.key == "backend-config") {
			return e, p.errorAt(v.Line, "%s: want NAME=VALUE, not keys with values: write %[1]s: %s", e.key, FlowList(asPairs(v)))
		}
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

// asPairs returns the keys of a mapping as NAME=VALUE. It leaves the word VALUE for one that is a list or a mapping itself.
func asPairs(mapping *yaml.Node) (pairs []string) {
	for pair := range slices.Chunk(mapping.Content, 2) {
		pairs = append(pairs, pair[0].Value+"="+cmp.Or(pair[1].Value, "VALUE"))
	}
	return pairs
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
		return "", fmt.Errorf("%s leads out of the repository's files: want a relative path that stays inside, or give --%s on the command line", value, flag.Name)
	}
	return value, flag.Value.Set(value)
}
