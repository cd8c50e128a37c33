package plan

import (
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/effect"
)

// The values of [Change.Action]: what a plan does with a resource.
const (
	Create  = "create"
	Update  = "update"
	Replace = "replace"
	Delete  = "delete"
	Forget  = "forget"
	Import  = "import" // an import without any other change
	Move    = "move"   // a move without any other change
	// ForgetCreate creates a new object and removes the old one from the state without deleting it.
	// This is a replacement with lifecycle { destroy = false }. It counts as one create
	// and one forget.
	ForgetCreate = "forget-create"
)

// Summary counts what a plan does. It does not count reads of data sources, no-ops, and changes
// that are deferred to a later plan. An import or a move that also changes the object counts as
// both.
type Summary struct {
	Create, Update, Replace, Delete int
	OutputChanges                   int
	Import, Move, Forget            int

	Actions int // the number of Terraform actions to invoke
	// Resources has one entry for each changed object, sorted by address. An address occurs twice
	// if one of its objects is left over from an unfinished replacement.
	Resources []Change
}

// Change is one changed object.
type Change struct {
	Address string
	Action  string // Create, Update, …
	// AlsoImported and AlsoMoved are true if the object is imported or moved in addition to its Action.
	AlsoImported, AlsoMoved bool
}

// Summarise returns a summary of p. The summary of a nil plan is empty.
func Summarise(p *tfjson.Plan) Summary {
	var s Summary
	if p == nil {
		return s
	}
	for _, rc := range p.ResourceChanges {
		s.add(rc)
	}
	for _, c := range p.OutputChanges {
		if c != nil && !c.Actions.NoOp() {
			s.OutputChanges++
		}
	}
	s.Actions = len(p.ActionInvocations)
	s.sort()
	return s
}

// Drift returns a summary of the drift that p shows: what it would create, update, replace and
// delete. It
// leaves out moves, imports, forgotten objects and outputs, which a runtime may also report as
// changes, so the summary is empty exactly if there is no drift.
func Drift(p *tfjson.Plan) Summary {
	s := Summarise(p)
	return Summary{
		Create: s.Create, Update: s.Update, Replace: s.Replace, Delete: s.Delete,
		Resources: slices.DeleteFunc(s.Resources, func(c Change) bool {
			return !effect.Of(c.Action).Changes()
		}),
	}
}

// DriftOf is [Drift] for the changes that a runtime announces while it plans.
func DriftOf(announced []Change) (s Summary) {
	for _, c := range announced {
		if effect.Of(c.Action).Changes() {
			s.count(c.Action)
			s.Resources = append(s.Resources, c)
		}
	}
	s.Forget = 0 // that half of a ForgetCreate is no drift
	s.sort()
	return s
}

// Destructive reports whether the plan deletes or replaces an object, which --guard-deletes does
// not allow.
func (s Summary) Destructive() bool { return s.Delete+s.Replace > 0 }

func (s *Summary) add(rc *tfjson.ResourceChange) {
	if !changed(rc) {
		return
	}
	action := actionOf(rc)
	if action == "" {
		return
	}
	s.count(action)
	c := Change{Address: rc.Address, Action: action, AlsoImported: imported(rc) && action != Import, AlsoMoved: moved(rc) && action != Move}
	if c.AlsoImported {
		s.Import++
	}
	if c.AlsoMoved {
		s.Move++
	}
	s.Resources = append(s.Resources, c)
}

func (s *Summary) count(action string) {
	switch action {
	case Create:
		s.Create++
	case Update:
		s.Update++
	case Replace:
		s.Replace++
	case Delete:
		s.Delete++
	case Forget:
		s.Forget++
	case ForgetCreate:
		s.Create++
		s.Forget++
	case Import:
		s.Import++
	case Move:
		s.Move++
	}
}

// actionOf returns what happens to the object, or "" for nothing. It ignores the order and number
// of the actions, so that a new combination that contains a delete still counts as one.
func actionOf(rc *tfjson.ResourceChange) string {
	switch does := effect.Of(rc.Change.Actions...); {
	case does.Deletes && does.Creates:
		return Replace
	case does.Deletes:
		return Delete
	case does.Replaces():
		return ForgetCreate
	case does.Forgets:
		return Forget
	case does.Creates:
		return Create
	case does.Updates:
		return Update
	case imported(rc):
		return Import
	case moved(rc):
		return Move
	}
	return ""
}

func (s *Summary) sort() {
	slices.SortFunc(s.Resources, func(a, b Change) int {
		if c := strings.Compare(a.Address, b.Address); c != 0 {
			return c
		}
		return strings.Compare(a.Action, b.Action)
	})
}
