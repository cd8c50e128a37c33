// Package plan examines a plan of OpenTofu or Terraform: it counts what the plan would do, computes
// a hash by which the plan can be approved, detects drift, and finds the sensitive values.
//
// All functions take the plan as decoded by terraform-json. Decode it with UseJSONNumber(true): a
// float64 cannot distinguish all large numbers, and [HashChanges] returns an error for one.
//
// Start with [Summarise] to show or guard a plan, and with [HashChanges] to approve one.
package plan

import tfjson "github.com/hashicorp/terraform-json"

// changed reports whether a resource change has any effect: it has actions, or it imports or moves
// the object.
func changed(rc *tfjson.ResourceChange) bool {
	return rc != nil && rc.Change != nil &&
		(!rc.Change.Actions.NoOp() || imported(rc) || moved(rc))
}

func imported(rc *tfjson.ResourceChange) bool { return rc.Change.Importing != nil }

func moved(rc *tfjson.ResourceChange) bool {
	return rc.PreviousAddress != "" && rc.PreviousAddress != rc.Address
}
