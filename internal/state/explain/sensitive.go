package explain

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/state/envelope"
)

// guard decides which attributes of an instance are secret.
type guard struct {
	marked []*pathSet
	// whole is true if the resource type indicates a secret, so that all of its attributes count as
	// secret.
	whole bool
	// repeats is true for a Helm release with sensitive values, which its provider repeats without a mark.
	repeats bool
}

func newGuard(r rawResource, i rawInstance) (guard, error) {
	marked, err := markedPaths(i.SensitiveAttributes)
	if err != nil {
		return guard{}, fmt.Errorf("%s: %w", i.address(r.address()), err)
	}
	repeats := r.Type == "helm_release" && slices.ContainsFunc(marked, func(p path) bool { return len(p) > 0 && p[0].key == "values" })
	return guard{marked: []*pathSet{newPathSet(marked)}, whole: secretName(r.Type), repeats: repeats}, nil
}

// join returns a guard for everything that is secret according to g or o.
func (g guard) join(o guard) guard {
	return guard{marked: slices.Concat(g.marked, o.marked), whole: g.whole || o.whole, repeats: g.repeats || o.repeats}
}

// mark returns the marked path that contains p.
func (g guard) mark(p path) (path, bool) {
	for _, set := range g.marked {
		if prefix, ok := set.prefixOf(p); ok {
			return prefix, true
		}
	}
	return nil, false
}

// hides reports whether the value at p is secret.
func (g guard) hides(p path) bool {
	_, marked := g.mark(p)
	return marked || g.whole || p.secret() || g.repeats && repeatsValues(p)
}

// repeatsValues reports whether an attribute of a Helm release has its values, or what its chart makes of them.
func repeatsValues(p path) bool {
	if len(p) == 0 {
		return false
	}
	first, last := p[0].key, p[len(p)-1].key
	return first == "manifest" || first == "resources" || first == "metadata" && (last == "values" || last == "notes")
}

// hidesBelow reports whether the value at p contains a secret.
func (g guard) hidesBelow(p path, value any) bool {
	found := false
	leaves(value, p, func(p path, leaf any) { found = found || g.hides(p) || secretValue(leaf) })
	return found
}

// sensitive returns the locations of the secrets in an instance. Null and "" are not secret.
func (g guard) sensitive(address string, attributes any) []Sensitive {
	found := map[string]string{}
	leaves(attributes, nil, func(p path, leaf any) {
		if prefix, ok := g.mark(p); ok {
			found[prefix.String()] = Marked
		} else if p.secret() || secretValue(leaf) {
			found[p.String()] = Named
		}
	})
	if g.whole && len(found) == 0 && attributes != nil {
		return []Sensitive{{Address: address, Why: Named}}
	}
	var all []Sensitive
	for _, text := range slices.Sorted(maps.Keys(found)) {
		all = append(all, Sensitive{Address: address, Path: text, Why: found[text]})
	}
	return all
}

// namedLength is the length from which a value that the state does not mark, but whose name or content looks secret, is
// also hidden inside other values. Shorter ones such as "eu" occur everywhere.
const namedLength = 8

// secrets returns the values that have to be hidden wherever they appear.
func (g guard) secrets(attributes any) []string {
	var all []string
	leaves(attributes, nil, func(p path, value any) {
		text := leafText(value)
		if _, marked := g.mark(p); marked || (p.secret() || secretValue(value)) && len(text) >= namedLength {
			all = append(all, text)
		}
	})
	return all
}

// leafText returns the text of a string or number, and "" for a boolean.
func leafText(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	}
	return ""
}

// leaves calls visit for every scalar in value that is neither null nor "".
func leaves(value any, p path, visit func(path, any)) {
	switch v := value.(type) {
	case nil:
	case map[string]any:
		wrapped := envelope.IsWrapper(v)
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if !wrapped || key == "value" {
				leaves(v[key], p.with(step{key: key, wrapper: wrapped}), visit)
			}
		}
	case []any:
		for i, e := range v {
			leaves(e, p.with(indexStep(i)), visit)
		}
	default:
		if v != "" {
			visit(p, v)
		}
	}
}

func indexStep(i int) step { return step{key: fmt.Sprint(i), index: true} }

// values decodes the attributes of an instance. States of Terraform 0.11 have them in
// attributes_flat.
func (i rawInstance) values() (any, error) {
	text := i.Attributes
	if len(text) == 0 {
		text = i.AttributesFlat
	}
	var value any
	err := decode(text, &value)
	return value, err
}
