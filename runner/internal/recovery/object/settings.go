package object

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// aboutDeletion matches the arguments that say how an object is deleted.
var aboutDeletion = lazyregexp.New(`delet|destroy|final_|retain|recovery_window|purge|drain|removal|terminat`)

// settings returns the planned values of the arguments that an import gets wrong because no cloud stores them. An
// import leaves such an argument empty, or invents a value such as skip_final_snapshot = true. A destroy goes by the
// state alone, so the state needs the planned values.
//
// A schema does not say which arguments these are, so settings takes every boolean, and every argument whose name is
// about deletion. If the cloud does store one of them, the next refresh corrects it. Taking any other value could hide
// a change that still has to be made, such as a new password.
func (c Change) settings(change json.RawMessage) map[string]json.RawMessage {
	var doc struct{ After map[string]json.RawMessage }
	_ = json.Unmarshal(change, &doc) // the caller has already parsed this JSON
	settings := map[string]json.RawMessage{}
	for name, value := range doc.After {
		flag := string(value) == "true" || string(value) == "false"
		if c.After[name] != "" && c.After[name] != c.Before[name] && (flag || aboutDeletion().MatchString(name)) {
			settings[name] = value
		}
	}
	return settings
}

// plannedValues returns the values at these paths after a change, as far as the plan has them.
func plannedValues(change json.RawMessage, paths []string) map[string]json.RawMessage {
	values := map[string]json.RawMessage{}
	for _, path := range paths {
		value := change
		for step := range strings.SplitSeq("after."+path, ".") {
			value = member(value, step)
		}
		if value != nil {
			values[path] = value
		}
	}
	return values
}

// member returns a field of an object or an element of a list, or nil.
func member(outer json.RawMessage, step string) json.RawMessage {
	var list []json.RawMessage
	index, err := strconv.Atoi(step)
	if err == nil && json.Unmarshal(outer, &list) == nil && index < len(list) {
		return list[index]
	}
	return fieldsOf(outer)[step]
}

// AssumePlanned gives an imported object the planned values of the arguments that its cloud never returns. An import
// makes up values for those arguments, which may force a replacement. Call it only if the root module is the one that
// created the object.
func (c *Change) AssumePlanned() {
	for path, value := range c.neverReturned {
		c.Settings[path] = value
		c.Before.remove(path)
		for inner, planned := range c.After {
			if within(inner, path) {
				c.Before[inner] = planned
			}
		}
		c.Replacing = slices.DeleteFunc(c.Replacing, func(replacing string) bool { return replacing == path })
	}
}
