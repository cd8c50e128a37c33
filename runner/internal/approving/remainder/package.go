package remainder

import (
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// hasOtherCode reports whether the code of a cloud function, such as a Lambda function, differs from the approved code.
func (c comparison) hasOtherCode() bool {
	var names []string
	switch {
	case creates(c.approved.Actions) && creates(c.now.Change.Actions):
		names = c.mismatches(c.approved.New, c.after())
	case !c.now.Change.Actions.Update():
		return false
	case c.approved.Actions.Update() && c.steps.Update != approval.Ended:
		names = c.unapprovedEdits(c.approved.Edits, c.before(), c.after(), c.arguments())
	default:
		names = changedArguments(c.before(), c.after(), c.arguments())
	}
	return slices.Contains(names, "source_code_hash")
}
