package recovery

import (
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/naming"
)

// isProvenByTags reports whether CAPTF's tags stand in for the receipt of an imported machine. They have no UID, and
// repeat in a second management cluster. So the machine also needs a random name, which a template gives it, and a
// creation time that fits. It may still be a twin, so it is never replaced ([attempt.whyReplaced]).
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

// hasOwnTags reports whether an object has the planned identity, whose tags name this run's machine.
func (a *attempt) hasOwnTags(o object.Attributes) bool {
	tag := func(name string) string { return provider.CAPTFTag(a.kind(), a.planned.After, name) }
	owner := naming.Object{Kind: naming.Kind(tag("kind")), Namespace: tag("namespace"), Name: tag("name")}
	isOwn := a.isOwnObject != nil && owner.Kind == naming.Machine && a.isOwnObject(owner)
	match := a.planned.Match(o)
	return isOwn && len(match.Differs)+len(match.Lacks) == 0
}
