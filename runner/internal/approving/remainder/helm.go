package remainder

import (
	"maps"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// hasOwnRevision reports whether the newest revision of a Helm release is the work of the approved apply. Either its
// last update has begun that revision, or it was planned on top of it and has not got as far as the next one.
func hasOwnRevision(rc *tfjson.ResourceChange, steps approval.Steps) bool {
	if address.Type(rc.Address) != provider.HelmType || steps.Revision == 0 {
		return false
	}
	release := provider.HelmReleaseOf(flattened(rc.Change.Before))
	return release.WasBegunBy(steps) || release.Revision == steps.Revision
}

// withoutOwnStatus returns a change without the edit of a status that the apply has caused itself: its upgrade was
// cut off, and a resumed run may have marked that revision as failed.
func withoutOwnStatus(rc *tfjson.ResourceChange, steps approval.Steps) *tfjson.ResourceChange {
	before := attributes(rc.Change.Before)
	isUnfinished := before["status"] == provider.HelmPendingUpgrade || before["status"] == provider.HelmFailed
	if !isUnfinished || !rc.Change.Actions.Update() || !hasOwnRevision(rc, steps) {
		return rc
	}
	before = maps.Clone(before)
	before["status"] = attributes(rc.Change.After)["status"]
	edited := *rc
	edited.Change = new(*rc.Change)
	edited.Change.Before = before
	return &edited
}

// IsSuperseded reports whether a plan gives a release other values than the approved upgrade that has left it pending.
func (a Approved) IsSuperseded(progress approval.Progress, now Plan, at string) bool {
	rc, steps := now.objects()[at], progress.Resources[at]
	if rc == nil || !hasOwnRevision(rc, steps) {
		return false
	}
	c := comparison{key: now.Key, plan: now, now: withoutOwnStatus(rc, steps)}
	return len(c.unapprovedEdits(a.Changes[at].Edits, c.before(), c.after(), c.arguments())) > 0
}
