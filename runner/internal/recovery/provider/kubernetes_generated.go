package provider

import (
	"slices"
	"strings"
)

// KubeFieldManager is the field manager of the objects that the typed resources make.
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

// GeneratedName returns the prefix from which the server makes the name for a create, and the list that has its object
// if it has ever existed. The prefix is empty if there is no such list.
func GeneratedName(kind string, planned Attributes, unknown []string) (prefix string, in Collection) {
	in = CollectionOf(kind, planned)
	if in.Kind == "" || slices.Contains(unknown, kubeNamespace) || RunsAndGoes(kind, planned) {
		return "", Collection{}
	}
	return planned["metadata.0.generate_name"], in
}

// CollectionOf returns the list that has the object of a typed resource, or zero if the type has none.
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
