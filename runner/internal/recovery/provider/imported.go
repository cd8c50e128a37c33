package provider

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// CreatesAtOnce reports whether a create of this type sends all its values in one request. The object then cannot be
// partly created, so a value that differs from the plan was changed later.
func CreatesAtOnce(kind string) bool { return Of(kind) == &kubernetes || Of(kind) == &helm }

// kubeUnread matches the attribute paths that the import of a Kubernetes object does not fill. These are the arguments
// that only steer the provider, and the labels and annotations that the provider regards as internal to Kubernetes. It
// also matches the server's counters, which newer providers leave unknown if the plan of an import has an update.
var kubeUnread = lazyregexp.New(`^(wait|target_state|timeouts|manifest|field_manager|computed_fields)|(_wo_revision|metadata\.0\.(generation|resource_version))$|\.(labels|annotations)\.([^/]*\.)?kubernetes\.io/`)

// ImportReads reports whether an import is known to read the attribute at a path. If the imported object lacks
// such an attribute, the real object lacks it too.
func ImportReads(kind, path string) bool {
	isAppLabel := strings.Contains(path, ".0.labels.app.kubernetes.io/")
	return Of(kind) == &kubernetes && (isAppLabel || !kubeUnread().MatchString(path))
}

// HidesValues reports whether a create with these arguments sends values that its plan or an import does not show.
func HidesValues(kind string, planned Attributes) bool {
	for path := range planned {
		isNeverReturned := slices.ContainsFunc(NeverReturned(kind), func(outer string) bool { return strings.HasPrefix(path, outer) })
		if isNeverReturned || strings.HasSuffix(path, "_wo_revision") {
			return true
		}
	}
	return false
}

// MayBeDynamic reports whether a resource type may have arguments without a fixed type, so that the caller has to
// consult its schema. That is assumed of kubernetes_manifest, and of every provider that has no receipt reader here.
func MayBeDynamic(kind string) bool { return Of(kind).newReader == nil || kind == manifestType }

// IsTypedKubernetes reports whether a type is one of the kubernetes provider, other than kubernetes_manifest.
func IsTypedKubernetes(kind string) bool { return Of(kind) == &kubernetes && kind != manifestType }

// WasUpgraded reports whether an object is a Helm release that has been upgraded since its install. An import does not
// fill the arguments that hold a release's values, so only the revision number can show a change.
func WasUpgraded(kind string, o Attributes) bool {
	return kind == HelmType && helmMetadata(o, "revision") != "1"
}

// ImportsByName reports whether a create makes a Kubernetes object, which can always be imported by its namespace and
// name. The argument unknown lists the attributes that the plan does not know yet. If the UID is not among them, the
// resource creates nothing, and only edits an existing object.
func ImportsByName(kind string, unknown []string) bool {
	return Of(kind) == &kubernetes && slices.Contains(unknown, kubeUID)
}

// RunsAndGoes reports whether a create makes a Kubernetes Job with a TTL, which the cluster deletes after it has
// finished. The Job may then have run even if an import does not find it.
func RunsAndGoes(kind string, planned Attributes) bool {
	return unversioned(kind) == "kubernetes_job" && planned["spec.0.ttl_seconds_after_finished"] != ""
}
