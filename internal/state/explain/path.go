package explain

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// path is the path to a value in the attributes of an instance.
type path []step

// step is a key of an object or the index of a list.
type step struct {
	key   string
	index bool // key is a number
	// wrapper is true if this may be the "value" next to the "type" of an attribute with a dynamic
	// type. Expressions and sensitive_attributes omit this step.
	wrapper bool
	secret  bool // the name of this step, or of one before it, indicates a secret
}

var identifier = regexp.MustCompile(`^[\pL_][\pL\pN_-]*$`)

// String returns the path as an expression.
func (p path) String() string {
	var b strings.Builder
	for i, s := range p {
		switch {
		case s.wrapper:
		case s.index:
			b.WriteString("[" + s.key + "]")
		case !identifier.MatchString(s.key):
			b.WriteString(address.Key(s.key))
		case i > 0:
			b.WriteString("." + s.key)
		default:
			b.WriteString(s.key)
		}
	}
	return b.String()
}

// with returns p with one more step. The result shares its memory with p, so it is only valid until
// the next call on p.
func (p path) with(s step) path {
	s.secret = p.secret() || !s.index && secretName(s.key)
	// leave room for one more step, or the path of each child would be a new copy
	return slices.Grow(append(p, s), 1)
}

// secret reports whether a name in the path indicates that the value is secret.
func (p path) secret() bool { return len(p) > 0 && p[len(p)-1].secret }

// pathSet is a trie of paths, so that a lookup does not depend on their number.
type pathSet struct {
	next map[step]*pathSet
	ends bool
	path path // the path that ends at this node
}

func newPathSet(paths []path) *pathSet {
	root := &pathSet{next: map[step]*pathSet{}}
	for _, p := range paths {
		node := root
		for _, s := range p {
			if node.next[s] == nil {
				node.next[s] = &pathSet{next: map[step]*pathSet{}}
			}
			node = node.next[s]
		}
		node.ends, node.path = true, p
	}
	return root
}

// prefixOf returns a path of the set that p is equal to or below.
func (set *pathSet) prefixOf(p path) (path, bool) {
	nodes := []*pathSet{set}
	for ; len(nodes) > 0; p = p[1:] {
		if i := slices.IndexFunc(nodes, func(node *pathSet) bool { return node.ends }); i >= 0 {
			return nodes[i].path, true
		}
		if len(p) == 0 {
			break
		}
		before := len(nodes)
		for _, node := range nodes {
			next := node.next[step{key: p[0].key, index: p[0].index}]
			if next != nil && !(p[0].wrapper && slices.Contains(nodes, next)) {
				nodes = append(nodes, next)
			}
		}
		// an object that looks like a wrapper may be a real one, so match both with and without this step
		if !p[0].wrapper {
			nodes = slices.Delete(nodes, 0, before)
		}
	}
	return nil, false
}

// markedPaths parses sensitive_attributes.
func markedPaths(text json.RawMessage) ([]path, error) {
	var raw [][]struct {
		Type  string          `json:"type"`
		Value json.RawMessage `json:"value"`
	}
	if err := decode(text, &raw); err != nil {
		return nil, fmt.Errorf("sensitive_attributes: %w", err)
	}
	paths := make([]path, 0, len(raw))
	for _, steps := range raw {
		var p path
		for _, s := range steps {
			next, err := markedStep(s.Type, s.Value)
			if err != nil {
				return nil, err
			}
			p = append(p, next)
		}
		paths = append(paths, p)
	}
	return paths, nil
}

// markedStep parses a step: the name of an attribute, or an index with its type.
func markedStep(kind string, value json.RawMessage) (step, error) {
	switch kind {
	case "get_attr":
		var name string
		err := json.Unmarshal(value, &name)
		return step{key: name}, err
	case "index":
		var index struct {
			Value any    `json:"value"`
			Type  string `json:"type"`
		}
		if err := decode(value, &index); err != nil {
			return step{}, fmt.Errorf("sensitive_attributes: %w", err)
		}
		_, number := index.Value.(json.Number)
		return step{key: fmt.Sprint(index.Value), index: number}, nil
	}
	return step{}, fmt.Errorf("sensitive_attributes: a step of type %q", kind)
}
