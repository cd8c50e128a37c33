package provider

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// KubeFieldManager is the field manager that the kubernetes provider uses for its typed resources, which are all but
// kubernetes_manifest.
const KubeFieldManager = "HashiCorp"

// kubeKinds has the kinds that a typed resource can create, by API version. It leaves out the
// requests for a token and a certificate, which leave no object.
var kubeKinds = map[string]string{
	"v1":                              "ConfigMap Endpoints LimitRange Namespace PersistentVolume PersistentVolumeClaim Pod ReplicationController ResourceQuota Secret Service ServiceAccount",
	"admissionregistration.k8s.io/v1": "MutatingWebhookConfiguration ValidatingWebhookConfiguration",
	"apiregistration.k8s.io/v1":       "APIService",
	"apps/v1":                         "DaemonSet Deployment StatefulSet",
	"autoscaling/v2":                  "HorizontalPodAutoscaler",
	"batch/v1":                        "CronJob Job",
	"discovery.k8s.io/v1":             "EndpointSlice",
	"networking.k8s.io/v1":            "Ingress IngressClass NetworkPolicy",
	"node.k8s.io/v1":                  "RuntimeClass",
	"policy/v1":                       "PodDisruptionBudget",
	"rbac.authorization.k8s.io/v1":    "ClusterRole ClusterRoleBinding Role RoleBinding",
	"scheduling.k8s.io/v1":            "PriorityClass",
	"storage.k8s.io/v1":               "CSIDriver StorageClass",
}

// Collection is where an API server lists the objects of a kind.
type Collection struct{ APIVersion, Kind, Namespace string }

// Resource returns the URL path of the kind's API group and version, such as /apis/apps/v1, and the kind's plural name,
// such as deployments.
func (c Collection) Resource() (path, plural string) {
	path = "/apis/" + c.APIVersion
	if c.APIVersion == "v1" {
		path = "/api/v1"
	}
	resource, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: c.Kind}) // right for all of kubeKinds
	return path, resource.Resource
}

// GeneratedName returns the generate_name prefix of a planned Kubernetes object, and the collection in which to search
// for the object. The prefix is "" if a search would prove nothing: the kind or the namespace is unknown, or the
// cluster may have deleted the object already (see [RunsAndGoes]).
func GeneratedName(kind string, planned Attributes, unknown []string) (prefix string, in Collection) {
	in = CollectionOf(kind, planned)
	if in.Kind == "" || slices.Contains(unknown, kubeNamespace) || RunsAndGoes(kind, planned) {
		return "", Collection{}
	}
	return planned["metadata.0.generate_name"], in
}

// CollectionOf returns the collection in which the API server lists the object of a resource. It returns zero if the
// resource type is not in kubeKinds.
func CollectionOf(kind string, o Attributes) Collection {
	for version, names := range kubeKinds {
		for name := range strings.FieldsSeq(names) {
			if squashed(unversioned(kind)) == "kubernetes"+squashed(name) {
				return Collection{version, name, o[kubeNamespace]}
			}
		}
	}
	return Collection{}
}
