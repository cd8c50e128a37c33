package provider

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/text/shell"
)

// The log of this provider shows no request to the cluster, so it has no receipts.
var helm = Provider{
	name:     "helm",
	importID: func(_ string, a, _ Attributes) string { return template("{namespace}/{name}").fill(a, nil) },
	cutOff:   func(o Attributes) bool { return o["status"] == "pending-install" },
	isMissing: func(planned Attributes, message string) bool {
		return strings.HasSuffix(message, "Unable to get Helm release "+planned["name"]+": release: not found")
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

// isFirstInstall reports whether a release shows that its first install has not ended, and when that began.
func isFirstInstall(release Attributes) bool {
	return helm.cutOff(release) && helmMetadata(release, "revision") == "1" && !FirstDeployed(release).IsZero()
}

// HelmIsPending reports whether an error says that Helm refuses to upgrade a release because an earlier upgrade has not ended.
func HelmIsPending(kind, message string) bool {
	return kind == "helm_release" && strings.Contains(message, "another operation (install/upgrade/rollback) is in progress")
}

// HelmRollback returns the command that takes a release back to its previous revision.
func HelmRollback(release Attributes) string {
	return "helm rollback " + shell.Quote(release["name"]) + " -n " + shell.Quote(release["namespace"])
}
