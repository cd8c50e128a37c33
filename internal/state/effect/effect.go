// Package effect says what a planned or started change does to a resource's objects.
//
// One change has several spellings. The JSON of a plan lists its steps, such as "forget" and "create". A summary has one
// word for them, such as "forget-create". An event of -json has a word of the runtime's own, such as "remove".
// Code that asks [Of] needs to know none of them, and so cannot overlook one.
package effect

import "slices"

// Effect is what a change does. It is zero for a read, a move, an import, and a word that is not known.
type Effect struct {
	Creates bool // a new object
	Updates bool // the object stays, with other values
	Deletes bool // the old object ends
	Forgets bool // the old object leaves the state and goes on existing, as with lifecycle { destroy = false }
}

// Of returns the effect of a change with these steps, or with this one word. Their order does not matter.
//
// An event of Terraform says "replace" even if the old object is forgotten. Only its plan tells the two apart.
func Of[Word ~string](change ...Word) Effect {
	has := func(spellings ...Word) bool {
		return slices.ContainsFunc(change, func(w Word) bool { return slices.Contains(spellings, w) })
	}
	return Effect{
		Creates: has("create", "replace", forgetCreate),
		Updates: has("update"),
		Deletes: has("delete", "replace"),
		Forgets: has("forget", "remove", forgetCreate),
	}
}

const forgetCreate = "forget-create"

// Announced returns the word for a change that an event announces with this word and this reason.
//
// OpenTofu's events have no word for a replacement that forgets the old object. They call it "noop", or "move" or
// "import" if it is that too. Only the reason, which is that of a replacement, gives it away.
func Announced(word, reason string) string {
	if Of(word) == (Effect{}) && slices.Contains([]string{"cannot_update", "tainted", "requested", "replace_triggered_by"}, reason) {
		return forgetCreate
	}
	return word
}

// Replaces reports whether a new object takes the place of an old one, whatever becomes of that.
func (e Effect) Replaces() bool { return e.Creates && (e.Deletes || e.Forgets) }

// Writes reports whether a provider is sent the resource's arguments.
func (e Effect) Writes() bool { return e.Creates || e.Updates }

// Changes reports whether a provider changes anything. A forget changes only the state.
func (e Effect) Changes() bool { return e.Writes() || e.Deletes }

// StaysTracked reports whether the change only updates or deletes an object that the state has. If it is interrupted, the
// next refresh finds how far it got.
func (e Effect) StaysTracked() bool { return e.Changes() && !e.Creates }
