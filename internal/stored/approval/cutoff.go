package approval

import (
	"cmp"
	"maps"
	"slices"
)

// Update is an update that was begun, and not seen to succeed.
type Update struct {
	Stage Stage `json:"stage"`
	// Began is [Steps.UpdateBegan].
	Began int64 `json:"began,omitempty"`
	Wait  Wait  `json:"wait,omitempty"`

	// The following fields are lost if an older program writes the record.

	Doubt Doubt `json:"doubt,omitempty"`
	// Unreported is true for an update that has failed, until a run has ended with that failure.
	Unreported bool `json:"unreported,omitempty"`
	// HeldUp is set once the update has stopped an apply or outlasted its wait, and was not given up for that. It has the
	// first digits of that apply's approval, or [noApproval].
	HeldUp string `json:"heldUp,omitempty"`
	// RanOnce is true if what has failed is not an update, but the create of an object that runs once, such as a Job.
	// It is tainted, so the next apply would run it again.
	RanOnce bool `json:"ranOnce,omitempty"`
	// Inputs has a salt, a colon, and a digest of the root, the variables and the [Apply.Scope] of the apply that has
	// begun the update. A retry has the same digest.
	Inputs string `json:"inputs,omitempty"`
	// LastingInputs is that digest without the ephemeral variables, which each pod may get anew. It is empty if there are none.
	LastingInputs string `json:"lastingInputs,omitempty"`
	// Group has a salt, a colon, and a digest of the arguments that start the instance refresh of an autoscaling group,
	// as the state had them before its first open update. It is [GroupChanged] once a run has seen others.
	Group string `json:"group,omitempty"`
}

// GroupChanged is the [Update.Group] that fits no group. A revert needs an instance refresh too.
const GroupChanged = "changed"

// noApproval is the value of [Update.HeldUp] for an apply without an approval.
const noApproval = "none"

// IsAnsweredBy reports whether an approval is another one than that which the update has held up.
func (u Update) IsAnsweredBy(hash string) bool {
	return u.HeldUp != "" && hash != "" && u.HeldUp != shortened(hash)
}

// HoldsUp reports whether the next apply would stop at the update again.
func (u Update) HoldsUp() bool { return u.HeldUp != "" && u.Wait != GivenUp }

// Doubt says why an [Update] stays on record although applies succeed.
type Doubt string

// The doubts. A later change of the resource that succeeds ends each of them.
const (
	Unready   Doubt = "unready"   // it also ends once an apply sees the object ready
	Unchecked Doubt = "unchecked" // no status shows what may be missing, so a person has to check
)

// InDoubt reports whether the update stays on record after an apply has succeeded.
func (u Update) InDoubt() bool { return u.Doubt != "" || u.Wait == GivenUp }

// Wait says what has become of the last wait for the object of an [Update].
type Wait string

// The values of a Wait.
const (
	NotAwaited Wait = ""
	Awaited    Wait = "begun"    // a run is waiting, or was evicted or killed while it waited
	GivenUp    Wait = "given-up" // the update holds up no further apply, unless that resumes its plan
)

// NoteUpdates brings [Ledger.CutOff] up to date with the progress of an apply that has these [Update.Inputs] and [Update.LastingInputs].
func (r *Ledger) NoteUpdates(resources map[string]Steps, inputs, lasting string) {
	for at, steps := range resources {
		known := r.CutOff[at]
		isNews := known.Stage != steps.Update || known.Began != steps.UpdateBegan
		isNewObject := steps.Create == Ended && steps.Update == Waiting
		switch {
		case steps.Update == Ended || steps.Delete == Ended || isNewObject:
			delete(r.CutOff, at)
		case steps.Update != Waiting && isNews:
			update := Update{Stage: steps.Update, Began: steps.UpdateBegan, Unreported: steps.Update == Failed, Inputs: inputs, LastingInputs: lasting}
			update.Group = known.Group
			if known.InDoubt() {
				update.Doubt = cmp.Or(known.Doubt, Unready)
			}
			r.put(at, update)
		}
	}
}

func (r *Ledger) put(at string, update Update) {
	if r.CutOff == nil {
		r.CutOff = map[string]Update{}
	}
	r.CutOff[at] = update
}

// NoteDoubt keeps an update on record. It adds one that was dismissed, or not seen to begin, because a resumed apply
// judges those too.
func (r *Ledger) NoteDoubt(at string, doubt Doubt) {
	update := cmp.Or(r.CutOff[at], Update{Stage: Begun})
	if update.Doubt != Unchecked {
		update.Doubt = doubt
	}
	r.put(at, update)
}

// NoteHeldUp keeps an update on record that has ended an apply with this approval, which may be empty.
func (r *Ledger) NoteHeldUp(at, hash string) {
	r.NoteDoubt(at, Unready)
	update := r.CutOff[at]
	update.Wait = NotAwaited
	update.HeldUp = cmp.Or(shortened(hash), update.HeldUp, noApproval)
	r.put(at, update)
}

// NoteRanOnce puts the failed create of an object that runs once on record.
func (r *Ledger) NoteRanOnce(at string) { r.put(at, Update{Stage: Failed, RanOnce: true}) }

// NoteReported notes that a run has ended with the failure of the update at this address, if there is one.
func (r *Ledger) NoteReported(at string) {
	if update, isCutOff := r.CutOff[at]; isCutOff {
		update.Unreported = false
		r.CutOff[at] = update
	}
}

// NoteGroup sets [Update.Group], if there is an update at this address.
func (r *Ledger) NoteGroup(at, digest string) {
	if update, isCutOff := r.CutOff[at]; isCutOff {
		update.Group = digest
		r.CutOff[at] = update
	}
}

// Has reports whether an update or an action with this address is on record.
func (r *Ledger) Has(at string) bool {
	_, isCutOff := r.CutOff[at]
	return isCutOff || slices.ContainsFunc(r.Actions, func(a Action) bool { return a.Action == at })
}

// Dismiss forgets the updates and the actions with these addresses, and reports whether there were any.
func (r *Ledger) Dismiss(addresses ...string) (dismissed bool) {
	dismissed = slices.ContainsFunc(addresses, r.Has)
	for _, at := range addresses {
		delete(r.CutOff, at)
	}
	r.Actions = slices.DeleteFunc(r.Actions, func(a Action) bool { return slices.Contains(addresses, a.Action) })
	return dismissed
}

// Updates returns the sorted addresses of the cut-off updates that match.
func (r *Ledger) Updates(match func(Update) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.CutOff)), func(at string) bool { return !match(r.CutOff[at]) })
}

// NoteWait sets the wait of a cut-off update, if there is one at this address.
func (r *Ledger) NoteWait(at string, wait Wait) {
	if update, isCutOff := r.CutOff[at]; isCutOff {
		update.Wait = wait
		r.CutOff[at] = update
	}
}

// CancelWaits gives up the waits that have begun, and reports whether there were any.
func (r *Ledger) CancelWaits() (cancelled bool) {
	for at, update := range r.CutOff {
		if update.Wait == Awaited {
			r.NoteWait(at, GivenUp)
			cancelled = true
		}
	}
	return cancelled
}
