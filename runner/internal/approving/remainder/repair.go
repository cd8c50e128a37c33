package remainder

import (
	"cmp"
	"reflect"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// checkRepair checks an update or a replacement of an object that the approved plan was to create, and that now exists.
// The approval covers it only if it finishes or repeats an interrupted create.
func (c comparison) checkRepair() string {
	actions := c.now.Change.Actions
	killedInProvisioner := c.steps.Create == approval.Begun && c.steps.Provisioned
	cutOff := c.steps.Create == approval.Stopped || c.steps.Recovered || killedInProvisioner
	halfMade := c.steps.Create != approval.Ended && c.now.ActionReason == tfjson.ActionReasonReplaceBecauseTainted
	hasEnded := c.steps.Create == approval.Ended || c.steps.Update == approval.Ended
	hasOtherValues := actions.Update() || c.now.ActionReason == tfjson.ActionReasonReplaceBecauseCannotUpdate
	switch {
	case c.steps.Named:
		return describe(actions) + " of an object that a person has named was not approved"
	case c.steps.Create == approval.Failed:
		return "its create has failed, and " + describe(actions) + " of what that has left was not approved"
	case cutOff && actions.Update() && c.steps.Update != approval.Ended:
		return c.checkFinish()
	case cutOff && actions.Replace() && halfMade: // not one that forgets the half-made object, which would be an orphan
		return cmp.Or(c.checkHalfMade(), c.checkNew())
	case hasEnded && hasOtherValues:
		return c.differsAgain("made")
	case actions.Replace() && c.steps.Create == approval.Ended:
		return "it has been made once, and a second replace was not approved"
	}
	return describe(actions) + " of the new object was not approved"
}

// checkHalfMade checks that the tainted object to be replaced is the one that the interrupted create has left, and that
// nobody has repaired it since. The taint in the state is no evidence, because it passes to any object that takes the
// same name.
func (c comparison) checkHalfMade() string {
	o := flattened(c.before())
	isRecorded := c.progress.HasMade(c.kind(), provider.Identity(c.kind(), o))
	showsIt := c.steps.Recovered && provider.CutOff(c.kind(), o)
	isOurs := c.stateOnly() || isRecorded || showsIt
	if !isOurs {
		return "its create was interrupted, and nothing shows that the object to replace is still the one that it left"
	}
	// In most clouds a partly created object lacks values anyway, so a difference does not show that somebody has
	// repaired it.
	fixed := slices.DeleteFunc(c.undone(), func(name string) bool { return !provider.ImportReads(c.kind(), name) })
	return c.checkUnfixed(fixed)
}

// checkFinish checks an update that finishes an interrupted create. It may set only approved values. If the create had
// already sent all its values, the update may only add what an import cannot read, because any other difference may be
// somebody's manual fix.
func (c comparison) checkFinish() string {
	stray := c.strayChanges(c.approved.New, c.before(), c.after())
	if len(stray) > 0 {
		return otherValues("update", stray)
	}
	hasSentAll := c.steps.Create == approval.Ended || provider.CreatesAtOnce(c.kind())
	if !hasSentAll {
		return ""
	}
	return c.checkUnfixed(c.undone())
}

// checkUnfixed objects if the plan would undo a change that somebody has made to a new object since its create. The
// argument fixed lists the attributes that somebody has changed. An upgrade of a Helm release by somebody else counts
// too.
func (c comparison) checkUnfixed(fixed []string) string {
	if provider.WasUpgraded(c.kind(), flattened(c.before())) && !hasOwnRevision(c.now, c.steps) {
		return "it has been upgraded since its create, and the plan would undo that"
	}
	if len(fixed) > 0 {
		return "it has changed since its create " + listed(fixed) + ", and the plan would undo that"
	}
	return ""
}

// undone returns the attributes that the plan would change on the real object. It leaves out those where the plan only
// adds a value that an import cannot read.
func (c comparison) undone() []string {
	// Outside Kubernetes and Helm, an argument may be unknown again: a password that was lost with
	// the state is made anew, and has to be sent.
	var config arguments
	if provider.CreatesAtOnce(c.kind()) {
		config = c.arguments()
	}
	names := slices.Concat(overwritten(c.before(), c.after(), config), restored(c.kind(), c.before(), c.after()))
	slices.Sort(names)
	return slices.Compact(names)
}

// overwritten returns the names of the members that have a value, and that a change gives another one.
func overwritten(before, after object, config arguments) (names []string) {
	for _, name := range namesIn(before, after) {
		isComputed := config.leavesToProvider(name, after[name])
		if !isComputed && !keeps(withoutEmpty(before[name]), withoutEmpty(after[name]), config.inside(name)) {
			names = append(names, name)
		}
	}
	return names
}

// keeps reports whether the new value of a member has all that the old one has.
func keeps(was, will value, config arguments) bool {
	if was == nil || reflect.DeepEqual(was, will) {
		return true
	}
	if attributes(was) != nil {
		return len(overwritten(attributes(was), attributes(will), config)) == 0
	}
	old, isList := was.(list)
	next, _ := will.(list)
	return isList && slices.EqualFunc(old, next, func(was, will value) bool { return keeps(was, will, config) })
}

// restored returns the names of the members to which an update adds a value that the real object is known to lack,
// because an import would have read that value.
func restored(kind string, before, after object) (names []string) {
	was := flattened(withoutEmpty(before))
	for name, member := range after {
		for path := range flattened(withoutEmpty(object{name: member})) {
			if was[path] == "" && provider.ImportReads(kind, path) {
				names = append(names, name)
			}
		}
	}
	return names
}
