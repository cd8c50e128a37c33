package remainder

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// checkSent objects if the approved update of a secret was cancelled or has failed, and the new plan no longer shows
// it. The provider may have saved the secret in the state without sending it. A cloud seldom returns a secret, so no
// refresh shows whether it has arrived.
func (c comparison) checkSent() Difference {
	hasErred := c.steps.Update == approval.Stopped || c.steps.Update == approval.Failed
	if !hasErred || !provider.MaySaveUnsent(c.now.Address) {
		return Difference{}
	}
	names := c.unplannedSecrets(c.approved.Edits, c.before(), c.after(), c.now.Change.AfterSensitive, c.arguments())
	if len(names) == 0 {
		return Difference{}
	}
	return Difference{
		Text: "its update has not succeeded, and the state has a secret that may never have been sent " + listed(names) +
			": give that argument another value, or set it by hand",
		Cause: cause.Object{Kind: cause.Unsent, Address: c.now.Address, Attribute: strings.Join(names, ", ")},
	}
}

// unplannedSecrets returns the names of the sensitive arguments that the approved update was to change, and that the
// plan now leaves as they are. The argument sensitive is the plan's after_sensitive, which marks the sensitive parts of
// the planned values.
func (k key) unplannedSecrets(approved edits, before, after object, sensitive value, config arguments) (names []string) {
	for _, name := range namesIn(before, after) {
		e, isEdited := approved[k.digest(name)]
		mask := block(sensitive)[name]
		if sensitive == true {
			mask = true
		}
		// A _wo_version stands for a write-only argument.
		isSecret := marksAny(mask) || strings.HasSuffix(name, "_wo_version")
		switch {
		case !isEdited || !config.maySet(name, after[name]):
		case len(e.Inside) > 0:
			if len(k.unplannedSecrets(e.Inside, block(before[name]), block(after[name]), mask, config.inside(name))) > 0 {
				names = append(names, name)
			}
		case isSecret && reflect.DeepEqual(before[name], after[name]):
			names = append(names, name)
		}
	}
	return names
}

// marksAny reports whether a mask is true for any part of its value.
func marksAny(mask value) bool {
	return slices.Contains(slices.Collect(maps.Values(flattened(mask))), "true")
}
