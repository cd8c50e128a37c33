// Package helm releases the lock that an interrupted upgrade has left on a Helm release, and tells whether an
// interrupted install may be repeated.
//
// Helm has no lock object. It stores each revision of a release in a Secret, and refuses to upgrade while the newest
// one is pending. The provider ignores a request to stop, so an upgrade that outlasts the pod's grace period stays
// pending for ever. Like Flux's helm-controller, the runner marks that revision as failed, after which the upgrade can
// run again.
package helm

import (
	"encoding/json"
	"path"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// Upgrade is a planned update of a helm_release.
type Upgrade struct {
	Address string
	// Release is the newest revision, as the provider has read it.
	Release provider.HelmRelease

	oldChart, chart, version string   // the resource's chart before and after the update, and its planned version
	history                  *history // nil until [Upgrade.Read] has found the release
}

// Upgrades returns the updates of Helm releases in a plan.
func Upgrades(p *tfjson.Plan) (upgrades []Upgrade) {
	for _, rc := range p.ResourceChanges {
		if rc == nil || rc.Change == nil || rc.Type != provider.HelmType || !rc.Change.Actions.Update() {
			continue
		}
		var change struct{ Before, After object.Attributes }
		text, _ := json.Marshal(rc.Change) // neither step can fail for what was decoded from JSON
		_ = json.Unmarshal(text, &change)
		upgrades = append(upgrades, Upgrade{
			Address: rc.Address, Release: provider.HelmReleaseOf(change.Before),
			oldChart: change.Before["chart"], chart: change.After["chart"], version: change.After["version"],
		})
	}
	return upgrades
}

// IsLocked reports whether Helm refuses the upgrade, because an earlier operation has not ended.
func (u Upgrade) IsLocked() bool { return strings.HasPrefix(u.Release.Status, "pending-") }

// WhyKeepLock says why the pending revision must not be marked as failed, or returns "" if it may be. The argument
// steps is what the approved apply has done to the resource. It is a pure function.
func (u Upgrade) WhyKeepLock(steps approval.Steps) string {
	return u.whyKeepLock(u.Release.WasBegunBy(steps))
}

// WhyKeepLockUnapproved is like [Upgrade.WhyKeepLock], for an apply without an approval. An apply without an approval
// does not record which revision its update started from. So the pending revision has to be the first one that began
// after the update did.
func (u Upgrade) WhyKeepLockUnapproved(update approval.Update) string {
	// whyKeepLock objects to a nil history itself.
	mayBeFirst := u.history == nil || u.history.previousBeganBefore(update.Began)
	return u.whyKeepLock(u.Release.BeganWith(update) && mayBeFirst)
}

func (u Upgrade) whyKeepLock(isOwn bool) string {
	switch {
	case u.Release.Status != provider.HelmPendingUpgrade || !isOwn:
		return "nothing shows that this apply has begun its pending revision"
	case u.history == nil:
		return "the runner cannot reach its Secrets with the account that stores the state"
	case u.history.newest != u.Release.Revision:
		return "it has got a newer revision since the plan"
	case !u.hasPlannedChart():
		return "nothing shows that its pending revision has the planned chart and version"
	case u.history.hasUpgradeHook():
		return "its pending revision has a pre-upgrade or post-upgrade hook, which may be a migration that must not run twice"
	}
	return ""
}

// hasPlannedChart compares the chart of the pending revision with the plan. The plan only says where the chart
// is, and a folder may have any name. If that place has not changed, the old revision has the chart's name.
func (u Upgrade) hasPlannedChart() bool {
	isUnchanged := u.chart == u.oldChart && u.Release.Chart == u.history.chart
	return (namesChart(u.chart, u.Release) || isUnchanged) && hasVersion(u.Release, u.version)
}

func namesChart(place string, r provider.HelmRelease) bool {
	file := path.Base(place)
	return file == r.Chart || file == r.Chart+"-"+r.Version+".tgz"
}

func hasVersion(r provider.HelmRelease, version string) bool {
	return strings.TrimPrefix(version, "v") == strings.TrimPrefix(r.Version, "v")
}

func (h *history) previousBeganBefore(seconds int64) bool {
	return h.previousBegan > 0 && h.previousBegan < seconds
}

func (h *history) hasUpgradeHook() bool {
	return slices.Contains(h.hooks, "pre-upgrade") || slices.Contains(h.hooks, "post-upgrade")
}

// Cause returns the facts that a person needs to release the lock.
func (u Upgrade) Cause() cause.Object {
	r := cause.Release{Name: u.Release.Name, Namespace: u.Release.Namespace}
	if u.IsLocked() {
		r.Pending = u.Release.Revision
	}
	if u.history != nil {
		r.Deployed = u.history.deployed
		r.Hook = u.history.hasUpgradeHook()
	}
	return cause.Object{Kind: cause.HelmPending, Address: u.Address, Release: r}
}
