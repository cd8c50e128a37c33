package provider

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// CreatesAtOnce reports whether a create of this type sends all its values in one request. If its object has
// another value, somebody has changed that since.
func CreatesAtOnce(kind string) bool { return Of(kind) == &kubernetes || Of(kind) == &helm }

// kubeUnread matches what the import of a Kubernetes object leaves out: the arguments that only steer the provider,
// and the labels and annotations that the provider takes for the cluster's own.
var kubeUnread = lazyregexp.New(`^(wait|target_state|timeouts|manifest|field_manager|computed_fields)|_wo_revision$|\.(labels|annotations)\.([^/]*\.)?kubernetes\.io/`)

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

// MayBeDynamic reports whether only its schema shows that each argument of a resource has a fixed type.
func MayBeDynamic(kind string) bool { return Of(kind).newReader == nil || kind == manifestType }

// IsTypedKubernetes reports whether a type is one of the kubernetes provider, other than kubernetes_manifest.
func IsTypedKubernetes(kind string) bool { return Of(kind) == &kubernetes && kind != manifestType }

// WasUpgraded reports whether an object shows that it has been changed since its create. The import of a Helm
// release fills in none of its arguments for values, so the revision has to show that.
func WasUpgraded(kind string, o Attributes) bool {
	return kind == HelmType && helmMetadata(o, "revision") != "1"
}

// ImportsByName reports whether the object of a create with these unknown attributes always imports by its namespace
// and name. The Kubernetes types without a UID only edit an object.
func ImportsByName(kind string, unknown []string) bool {
	return Of(kind) == &kubernetes && slices.Contains(unknown, kubeUID)
}

// RunsAndGoes reports whether the object of a create with these arguments does some work, and is then deleted by its
// cluster. That an import finds nothing does not show that it has never run.
func RunsAndGoes(kind string, planned Attributes) bool {
	return unversioned(kind) == "kubernetes_job" && planned["spec.0.ttl_seconds_after_finished"] != ""
}
