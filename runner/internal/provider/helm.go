package provider

import (
	"strings"

	"github.com/captf/captf-runner/internal/shell"
)

// The log of this provider shows no request to the cluster, so it has no receipts.
var helm = Provider{
	name:     "helm",
	importID: func(_ string, a, _ Attributes) string { return template("{namespace}/{name}").fill(a, nil) },
	cutOff:   func(o Attributes) bool { return o["status"] == "pending-install" },
}

// HelmIsPending reports whether an error says that Helm refuses to upgrade a release because an earlier upgrade has not ended.
func HelmIsPending(kind, message string) bool {
	return kind == "helm_release" && strings.Contains(message, "another operation (install/upgrade/rollback) is in progress")
}

// HelmRollback returns the command that takes a release back to its previous revision.
func HelmRollback(release Attributes) string {
	return "helm rollback " + shell.Quote(release["name"]) + " -n " + shell.Quote(release["namespace"])
}
