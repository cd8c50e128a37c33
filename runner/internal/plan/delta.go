package plan

import (
	"maps"
	"reflect"
	"strconv"

	tfjson "github.com/hashicorp/terraform-json"
)

// delta returns the values of a change that [HashChanges] covers. Of an existing object it keeps the ID and the
// attributes that change. It leaves out the others, such as a resource version, which may differ between two plans of
// the same change.
func delta(c *tfjson.Change) map[string]any {
	all := values(c)
	object, ok := c.Before.(map[string]any)
	switch id := object["id"]; {
	case !ok:
	case c.Actions.Update() || c.Actions.NoOp():
		all["id"] = id
		all["before"], all["after"] = differing(c.Before, c.After, c.AfterUnknown)
	case id != nil: // the object is deleted or replaced, so only its ID matters
		all["id"], all["before"] = id, nil
	}
	return all
}

// differing returns two JSON values without what they have in common. It also leaves out what will be computed anew,
// according to the third argument, which is the plan's mask after_unknown.
func differing(before, after, unknown any) (was, will any) {
	if unknown == true || reflect.DeepEqual(before, after) {
		return nil, nil
	}
	old, next, mask := members(before), members(after), members(unknown)
	if old == nil || next == nil || reflect.TypeOf(before) != reflect.TypeOf(after) {
		return before, after
	}
	for key := range old {
		if _, stays := next[key]; !stays && mask[key] != true {
			continue
		}
		if old[key], next[key] = differing(old[key], next[key], mask[key]); old[key] == nil && next[key] == nil {
			delete(old, key)
			delete(next, key)
		}
	}
	if len(old)+len(next) == 0 {
		return nil, nil
	}
	return old, next
}

// members returns a copy of a JSON object, or the elements of a list with their indexes as keys. It returns nil for any
// other value.
func members(v any) map[string]any {
	switch v := v.(type) {
	case map[string]any:
		return maps.Clone(v)
	case []any:
		all := make(map[string]any, len(v))
		for i, element := range v {
			all[strconv.Itoa(i)] = element
		}
		return all
	}
	return nil
}
