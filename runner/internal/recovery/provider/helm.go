package provider

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// HelmType is the only resource type of the helm provider.
const HelmType = "helm_release"

// The statuses of a Helm revision whose upgrade was interrupted. It is pending-upgrade, which blocks further upgrades,
// until the runner releases that lock by setting it to failed.
const (
	HelmPendingUpgrade = "pending-upgrade"
	HelmFailed         = "failed"
)

// helm describes the Helm provider. Its log shows no requests to the cluster, so it has no receipts.
var helm = Provider{
	name:     "helm",
	importID: func(_ string, a, _ Attributes) string { return template("{namespace}/{name}").fill(a, nil) },
	cutOff:   func(o Attributes) bool { return o["status"] == "pending-install" },
	isMissing: func(_ string, planned Attributes, message string) bool {
		isOfVersion2 := message == "release not found: " // version 2 of the provider names no release in this error
		return isOfVersion2 || strings.HasSuffix(message, "Unable to get Helm release "+planned["name"]+": release: not found")
	},
}

// helmMetadata returns a field of a release's metadata, which is a list before version 3 of the provider.
func helmMetadata(release Attributes, field string) string {
	return cmp.Or(release["metadata."+field], release["metadata.0."+field])
}

// FirstDeployed returns when a Helm release was installed, or zero for any other object.
func FirstDeployed(o Attributes) time.Time {
	seconds, err := strconv.ParseInt(helmMetadata(o, "first_deployed"), 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0)
}

// HelmValues returns the values that a release was given, as JSON.
func HelmValues(release Attributes) string { return helmMetadata(release, "values") }

// HelmIsPending reports whether an error says that Helm refuses to upgrade a release because an earlier upgrade has not ended.
func HelmIsPending(kind, message string) bool {
	return kind == HelmType && strings.Contains(message, "another operation (install/upgrade/rollback) is in progress")
}

// HelmRelease is one revision of a release.
type HelmRelease struct {
	Name, Namespace string
	Revision        int
	Status          string
	Chart, Version  string // as in Chart.yaml
	// FirstDeployed is when the first revision began, and LastDeployed when this one did, in Unix seconds.
	FirstDeployed, LastDeployed int64
}

// HelmReleaseOf returns the revision that the attributes of a helm_release describe. The provider always reads the
// newest revision. A missing number is 0.
func HelmReleaseOf(o Attributes) HelmRelease {
	r := HelmRelease{Name: o["name"], Namespace: o["namespace"], Status: o["status"], Chart: helmMetadata(o, "chart"), Version: helmMetadata(o, "version")}
	r.Revision, _ = strconv.Atoi(helmMetadata(o, "revision"))
	r.FirstDeployed, _ = strconv.ParseInt(helmMetadata(o, "first_deployed"), 10, 64)
	r.LastDeployed, _ = strconv.ParseInt(helmMetadata(o, "last_deployed"), 10, 64)
	return r
}

// A revision belongs to an update if it began at most helmLatestBegin after the update's recorded start. It may also
// have begun slightly before that start (helmEarliestBegin), because the runner reads the runtime's events a little
// late. Both times come from the clock of the same pod.
const (
	helmLatestBegin   = time.Minute
	helmEarliestBegin = -5 * time.Second
)

// BeganWith reports whether the update u was interrupted, and this revision began at about the same time. An update
// that has failed by itself does not count, because the cause may have been a revision that somebody else had started.
func (r HelmRelease) BeganWith(u approval.Update) bool {
	delay := time.Unix(r.LastDeployed, 0).Sub(time.Unix(u.Began, 0))
	return u.Stage.WasCutOff() && delay >= helmEarliestBegin && delay <= helmLatestBegin
}

// WasBegunBy reports whether an interrupted update of an approved apply has started this revision. The revision has to
// be the next after the recorded one, and has to have begun with the update.
func (r HelmRelease) WasBegunBy(s approval.Steps) bool {
	isNext := s.Revision > 0 && r.Revision == s.Revision+1
	return isNext && r.BeganWith(approval.Update{Stage: s.Update, Began: s.UpdateBegan})
}
