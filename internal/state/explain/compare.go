package explain

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/captf/captf-runner/internal/state/envelope"
)

// compareInstances returns what changed, or nil if nothing did.
func compareInstances(before, after instance) (*Change, error) {
	change := &Change{Reference: after.reference(), Notes: instanceNotes(before, after)}
	guardBefore, valuesBefore, err := before.read()
	if err != nil {
		return nil, err
	}
	guardAfter, valuesAfter, err := after.read()
	if err != nil {
		return nil, err
	}
	c := comparison{guard: guardBefore.join(guardAfter), hidden: map[string]bool{}}
	c.compare(nil, valuesBefore, valuesAfter)
	change.Attributes = c.values
	if len(change.Notes)+len(change.Attributes) == 0 {
		return nil, nil
	}
	return change, nil
}

// instanceNotes returns the changes other than those of attributes.
func instanceNotes(before, after instance) []string {
	var all []string
	add := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	if before.Status != after.Status {
		add("status: %s to %s", statusName(before.Status), statusName(after.Status))
	}
	if b, a := before.reference().Provider, after.reference().Provider; b != a {
		add("provider: %s to %s", b, a)
	}
	if before.SchemaVersion != after.SchemaVersion {
		add("schema version: %s to %s", before.SchemaVersion, after.SchemaVersion)
	}
	if before.CreateBeforeDestroy != after.CreateBeforeDestroy {
		add("create_before_destroy: %t to %t", before.CreateBeforeDestroy, after.CreateBeforeDestroy)
	}
	for _, d := range without(after.Dependencies, before.Dependencies) {
		add("depends on %s", d)
	}
	for _, d := range without(before.Dependencies, after.Dependencies) {
		add("no longer depends on %s", d)
	}
	if before.Private != after.Private {
		add("the provider's private data has changed")
	}
	return all
}

func statusName(s string) string {
	if s == "" {
		return "ready"
	}
	return s
}

func without(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(other, s) })
}

// comparison collects the differences between the attributes of an instance.
type comparison struct {
	guard  guard
	hidden map[string]bool // sensitive paths that are in values already
	values []Value
}

// compare adds the differences at and below p. A null counts as no value, as it does in a
// configuration. Values are only compared where the descent ends, so each is compared once.
func (c *comparison) compare(p path, before, after any) {
	prefix, marked := c.guard.mark(p)
	switch {
	case !marked && (c.objects(p, before, after) || c.lists(p, before, after)):
	case reflect.DeepEqual(before, after):
	case marked:
		c.tell(prefix, before, after, true)
	default:
		c.tell(p, before, after, c.guard.hides(p) || c.guard.hidesBelow(p, before) || c.guard.hidesBelow(p, after))
	}
}

// objects compares two objects, one of which may be missing. It returns false if they are not
// objects.
func (c *comparison) objects(p path, before, after any) bool {
	b, isB := before.(map[string]any)
	a, isA := after.(map[string]any)
	if !(isB || before == nil) || !(isA || after == nil) || len(b)+len(a) == 0 {
		return false
	}
	if (envelope.IsWrapper(b) || b == nil) && (envelope.IsWrapper(a) || a == nil) {
		told := len(c.values)
		c.compare(p.with(step{key: "value", wrapper: true}), b["value"], a["value"])
		if len(c.values) == told { // a change of the type is reported only if the value is the same
			c.compare(p.with(step{key: "type"}), b["type"], a["type"])
		}
		return true
	}
	keys := maps.Clone(b)
	if keys == nil {
		keys = map[string]any{}
	}
	maps.Copy(keys, a)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		c.compare(p.with(step{key: key}), b[key], a[key])
	}
	return true
}

// lists compares two lists element by element. One of them may be missing. It returns false if they
// are not lists.
func (c *comparison) lists(p path, before, after any) bool {
	b, isB := before.([]any)
	a, isA := after.([]any)
	if !(isB || before == nil) || !(isA || after == nil) || len(b)+len(a) == 0 {
		return false
	}
	for i := range max(len(b), len(a)) {
		c.compare(p.with(indexStep(i)), element(b, i), element(a, i))
	}
	return true
}

func element(list []any, i int) any {
	if i < len(list) {
		return list[i]
	}
	return nil
}

// tell records the difference at p. A sensitive one is recorded without its values, and only once for each path.
func (c *comparison) tell(p path, before, after any, sensitive bool) {
	v := Value{Path: p.String(), Action: action(before != nil, after != nil), Sensitive: sensitive}
	if sensitive {
		if c.hidden[v.Path] {
			return
		}
		c.hidden[v.Path] = true
	} else {
		v.Before, v.After = valueText(before), valueText(after)
	}
	c.values = append(c.values, v)
}

func valueText(value any) *string {
	if value == nil {
		return nil
	}
	s := encode(value)
	return &s
}
