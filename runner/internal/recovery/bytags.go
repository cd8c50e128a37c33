package recovery

import (
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/naming"
)

// isProvenByTags reports whether the tags that CAPTF puts on a machine count as its receipt. Those tags have no UID, so
// a second management cluster can make a machine with the same ones. The machine therefore also needs a random name,
// which it has if it comes from a template, and a creation time that fits the create. It may still be the other
// cluster's, so it is never replaced (see [attempt.whyReplaced]).
//
// All of this has to hold too:
//
//   - The create was seen to begin, and not to fail. The root module and its variables are unchanged.
//   - The search has found one candidate, which is in the planned place and has all the planned tags.
//   - The tags name this Job's TerraformMachine, and its template.
//   - The machine was made between [clockSkew] before the create began and [stampDelay] after.
func (a *attempt) isProvenByTags(o object.Attributes) bool {
	if !a.hasOwnTags(o) || provider.CAPTFTag(a.kind(), a.planned.After, "template") == "" {
		return false
	}
	wasCutOff := a.inFlight() && a.wasSeenCutOff() && !a.entry.Began.IsZero()
	isOnlyOne := a.receipt == nil && a.answer.Complete && !a.hasRivals
	isAsPlanned := a.sameInputs && a.planned.Identified()
	created := a.created(o)
	return wasCutOff && isOnlyOne && isAsPlanned && !created.IsZero() && a.untimely(created) == ""
}

// hasOwnTags reports whether an object has all planned identifying values, and the planned tags name the CAPTF machine
// that this run belongs to.
func (a *attempt) hasOwnTags(o object.Attributes) bool {
	tag := func(name string) string { return provider.CAPTFTag(a.kind(), a.planned.After, name) }
	owner := naming.Object{Kind: naming.Kind(tag("kind")), Namespace: tag("namespace"), Name: tag("name")}
	isOwn := a.may.byTags != nil && owner.Kind == naming.Machine && a.may.byTags(owner)
	match := a.planned.Match(o)
	return isOwn && len(match.Differs)+len(match.Lacks) == 0
}
