package remainder

import (
	"maps"
	"reflect"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// edits holds the attributes that an update changes, keyed by the digests of their names. Only these are compared,
// because a reviewer sees only these. The others, such as a resource version, may differ from plan to plan.
type edits map[string]edit

// edit is the change of one member. It has either From and To, or the edits inside a map or a block.
type edit struct {
	From   string  `json:"from,omitempty"` // the digest of the old value
	To     pattern `json:"to,omitzero"`
	Inside edits   `json:"inside,omitempty"`
}

func (k key) edits(before, after object) edits {
	all := edits{}
	for _, name := range namesIn(before, after) {
		if reflect.DeepEqual(before[name], after[name]) {
			continue
		}
		var e edit
		was := block(before[name])
		will := block(after[name])
		if was != nil && will != nil {
			e.Inside = k.edits(was, will)
		}
		if len(e.Inside) == 0 {
			e = edit{From: k.digest(before[name]), To: k.pattern(after[name])}
		}
		all[k.digest(name)] = e
	}
	return all
}

// unapprovedEdits returns the names of the members in which an update differs from what is left of the approved one.
func (c comparison) unapprovedEdits(approved edits, before, after object, config arguments) (names []string) {
	unseen := maps.Clone(approved)
	for _, name := range namesIn(before, after) {
		digest := c.digest(name)
		delete(unseen, digest)
		e, isEdited := approved[digest]
		fits := reflect.DeepEqual(before[name], after[name])
		if isEdited {
			fits = c.isLeftOf(e, name, before[name], after[name], config)
		}
		if !fits {
			names = append(names, name)
		}
	}
	for _, e := range unseen {
		if !c.isLeftOf(e, "", nil, nil, nil) {
			return append(names, missingMember)
		}
	}
	return names
}

// isLeftOf reports whether the planned change of an attribute is what remains of the approved edit e. The attribute has
// to get its approved value, and must now have either that value or the old one that the reviewer saw. Any third value
// may be somebody's manual fix, which the apply must not overwrite. There is one exception, for a new value that is
// still unknown.
func (c comparison) isLeftOf(e edit, name string, before, after value, config arguments) bool {
	if len(e.Inside) > 0 {
		isNested := (before == nil || block(before) != nil) && (after == nil || block(after) != nil)
		return isNested && len(c.unapprovedEdits(e.Inside, block(before), block(after), config.inside(name))) == 0
	}
	if reflect.DeepEqual(before, after) {
		return c.matches(e.To, after) || c.matches(e.To, withoutEmpty(after))
	}
	// If the new value is still unknown, a third value is allowed where the provider may have computed it, or where the
	// interrupted update may have set it.
	cutOff := c.steps.Update == approval.Begun || c.steps.Update == approval.Stopped
	computedAnew := after == unknown{} && (cutOff || !config.maySet(name, before))
	return c.matches(e.To, after) && (computedAnew || c.digest(before) == e.From)
}

// changedArguments returns the names of the members that a change alters. It leaves out those that the provider
// computes anew, unless there are no others.
func changedArguments(before, after object, config arguments) []string {
	var set, computed []string
	for _, name := range namesIn(before, after) {
		if reflect.DeepEqual(withoutEmpty(before[name]), withoutEmpty(after[name])) {
			continue
		}
		if config.leavesToProvider(name, after[name]) {
			computed = append(computed, name)
		} else {
			set = append(set, name)
		}
	}
	if len(set) == 0 {
		return computed
	}
	return set
}
