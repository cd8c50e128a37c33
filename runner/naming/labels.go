package naming

import "fmt"

// Labels that the backend is configured to put on every chunk of a state and on the lock Lease.
const (
	LabelOwnerKind = "captf.infrastructure.cluster.x-k8s.io/owner-kind"
	LabelOwnerName = "captf.infrastructure.cluster.x-k8s.io/owner-name"
	LabelCluster   = "cluster.x-k8s.io/cluster-name"
	LabelManaged   = "captf.io/managed"
	// LabelMove has an empty value: clusterctl moves every object that has the key.
	LabelMove = "clusterctl.cluster.x-k8s.io/move"
)

// Labels returns the labels of the object's state. They never change during the life of the object,
// whatever labels the object itself gets. The error is that of [Object.Validate].
func Labels(o Object) (map[string]string, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	return map[string]string{
		LabelOwnerKind: string(o.Kind),
		LabelOwnerName: shortLabel(o.Name), // every byte of a DNS subdomain is valid in a label value
		LabelCluster:   shortLabel(o.Cluster),
		LabelManaged:   "true",
		LabelMove:      "",
	}, nil
}

// LabelValue returns s as a label value: s itself, or the first 16 hex characters of its SHA-256 if
// s is longer than 63 characters. It returns an error if s contains characters that a label value
// must not have, however long s is.
func LabelValue(s string) (string, error) {
	if s != "" && !isWord(s, alnum, "-_.") {
		return "", fmt.Errorf("%q is not a label value: use A-Z, a-z, 0-9, and '-', '_' or '.' between them", s)
	}
	return shortLabel(s), nil
}

// shortLabel returns s, or its hash if s is too long for a label value. Every byte of s must be
// valid in one.
func shortLabel(s string) string {
	if len(s) > maxLabel {
		return shortHash(s)
	}
	return s
}
