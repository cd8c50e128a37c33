package provider

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// HelmType is the provider's only resource type.
const HelmType = "helm_release"

// The statuses of a revision whose upgrade was cut off: before and after its lock is released.
const (
	HelmPendingUpgrade = "pending-upgrade"
	HelmFailed         = "failed"
)

// The log of this provider shows no request to the cluster, so it has no receipts.
var helm = Provider{
	name:     "helm",
	importID: func(_ string, a, _ Attributes) string { return template("{namespace}/{name}").fill(a, nil) },
	cutOff:   func(o Attributes) bool { return o["status"] == "pending-install" },
	isMissing: func(_ string, planned Attributes, message string) bool {
		isOfVersion2 := message == "release not found: " // it names no release, and has no detail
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

// HelmReleaseOf returns the revision that the provider has read, which is the newest. A number that it lacks is 0.
func HelmReleaseOf(o Attributes) HelmRelease {
	r := HelmRelease{Name: o["name"], Namespace: o["namespace"], Status: o["status"], Chart: helmMetadata(o, "chart"), Version: helmMetadata(o, "version")}
	r.Revision, _ = strconv.Atoi(helmMetadata(o, "revision"))
	r.FirstDeployed, _ = strconv.ParseInt(helmMetadata(o, "first_deployed"), 10, 64)
	r.LastDeployed, _ = strconv.ParseInt(helmMetadata(o, "last_deployed"), 10, 64)
	return r
}

// How long after the recorded start of an update its revision may begin, and how long before: the runner reads the
// runtime's events a little late. Both times come from the clock of the same pod.
const (
	helmLatestBegin   = time.Minute
	helmEarliestBegin = -5 * time.Second
)

// BeganWith reports whether the revision began at the time of an update which was cut off. An update that has failed
// by itself may have met a colleague's revision.
func (r HelmRelease) BeganWith(u approval.Update) bool {
	delay := time.Unix(r.LastDeployed, 0).Sub(time.Unix(u.Began, 0))
	return u.Stage.WasCutOff() && delay >= helmEarliestBegin && delay <= helmLatestBegin
}

// WasBegunBy reports whether the revision is that of an approved update which was cut off.
func (r HelmRelease) WasBegunBy(s approval.Steps) bool {
	isNext := s.Revision > 0 && r.Revision == s.Revision+1
	return isNext && r.BeganWith(approval.Update{Stage: s.Update, Began: s.UpdateBegan})
}
