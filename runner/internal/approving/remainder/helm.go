package remainder

import (
	"maps"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// hasOwnRevision reports whether the approved apply accounts for the newest revision of a Helm release. Either the
// apply's last update has begun that revision, or the update was planned on top of it and has not created the next one.
func hasOwnRevision(rc *tfjson.ResourceChange, steps approval.Steps) bool {
	if address.Type(rc.Address) != provider.HelmType || steps.Revision == 0 {
		return false
	}
	release := provider.HelmReleaseOf(flattened(rc.Change.Before))
	return release.WasBegunBy(steps) || release.Revision == steps.Revision
}

// withoutOwnStatus hides the change of a Helm release's attribute "status" if the approved apply has caused it. An
// interrupted upgrade leaves the status pending-upgrade, which a resumed run may set to failed. Neither should count as
// a difference from the approved plan.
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
