package naming

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// BackendConfig returns the backend settings of the object's state as key=value pairs:
// secret_suffix, namespace, in_cluster_config and labels. Each pair is the value of one
// -backend-config flag of init. The error is that of [Object.Validate].
func BackendConfig(o Object) ([]string, error) {
	labels, err := Labels(o)
	if err != nil {
		return nil, fmt.Errorf("backend configuration: %w", err)
	}
	return []string{
		"secret_suffix=" + Suffix(o),
		"namespace=" + o.Namespace,
		"in_cluster_config=true",
		"labels=" + hclMap(labels),
	}, nil
}

// hclMap returns labels as a one-line HCL object with sorted keys. Valid labels have no character that HCL escapes.
func hclMap(labels map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, fmt.Sprintf("%q=%q", key, labels[key]))
	}
	return "{" + strings.Join(pairs, ",") + "}"
}
