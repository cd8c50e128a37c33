package result

import "strings"

// Destroys reports whether an action of a [Change] deletes an object. It has its own list of those actions, because this
// package imports nothing of the project; a test of package effect keeps the two in step.
func Destroys(action string) bool { return action == "delete" || action == "replace" }

// CompareActions orders the actions that delete an object before all others. The lists of planned changes that may have
// to be shortened, such as [Plan.Resources], are in this order, so that a short list still says what would be lost. A
// [ChangeList] is sorted by address instead.
func CompareActions(a, b string) int {
	switch {
	case Destroys(a) == Destroys(b):
		return 0
	case Destroys(a):
		return -1
	}
	return 1
}

func byAction(a, b Change) int { return CompareActions(a.Action, b.Action) }

func byAddress(a, b Change) int { return strings.Compare(a.Address, b.Address) }
