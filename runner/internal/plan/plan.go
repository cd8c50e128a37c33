// Package plan examines a plan of OpenTofu or Terraform: it counts what the plan would do, lists
// its changes, detects drift, and finds the sensitive values.
//
// A controller does not need this package. It is a part of the runner, which works inside the Job.
//
// All functions take the plan as decoded by terraform-json. Decode it with UseJSONNumber(true): a
// float64 cannot distinguish all large numbers, and [Changes] returns an error for one.
//
// Start with [Summarise] to show or guard a plan. To approve a plan, use the hash in the result of a run.
// The hashes of this package are weaker: they cover neither the stack, nor the files, nor the variables.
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
