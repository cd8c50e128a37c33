package provider

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

const (
	kubeName      = "metadata.0.name"
	kubeNamespace = "metadata.0.namespace"
	kubeUID       = "metadata.0.uid"
	// kubePolicyName is the name of a ValidatingAdmissionPolicy, whose metadata is no block.
	kubePolicyName = "metadata.name"
)

var kubernetes = Provider{
	name:      "kubernetes",
	canonical: func(kind string) string { return strings.Replace(unversioned(kind), "_daemonset", "_daemon_set", 1) },
	newReader: newTransport(kubernetesCreated),
	sure: func(kind, collection string) bool {
		noun := strings.TrimPrefix(squashed(unversioned(kind)), "kubernetes")
		// The length check keeps kubernetes_cluster_role from matching the collection "roles".
		return inCollection(noun, collection) && len(collection) >= len(noun)
	},
	keys: []string{kubeUID},
	importID: func(kind string, a, _ Attributes) string {
		if kind == manifestType {
			return manifestID.fill(a, nil)
		}
		if a[kubePolicyName] != "" {
			return a[kubePolicyName]
		}
		if a[kubeName] == "" || a[kubeUID] == "" { // the types that only edit an object have its name too
			return ""
		}
		return strings.TrimPrefix(a[kubeNamespace]+"/"+a[kubeName], "/")
	},
	tags:       "metadata.0.labels",
	places:     []string{kubeNamespace},
	containers: map[string][]string{"kubernetes_namespace": {kubeNamespace, manifestNamespace}},
	isMissing:  kubeIsMissing,
	// The provider reads these attributes only if the state already has them, so an import does not. Once the state has
	// them, a refresh detects a manual change.
	neverReturned: map[string][]string{
		"kubernetes_secret":       {"binary_data"},
		"kubernetes_stateful_set": {"spec.0.update_strategy"},
	},
}

func kubeIsMissing(kind string, planned Attributes, message string) bool {
	switch unversioned(kind) {
	case "kubernetes_service_account", "kubernetes_default_service_account":
		const words = `Unable to fetch service account "%s/%s" from Kubernetes: serviceaccounts %[2]q not found`
		return strings.HasPrefix(message, fmt.Sprintf(words, planned[kubeNamespace], planned[kubeName]))
	case "kubernetes_validating_admission_policy":
		return strings.HasSuffix(message, fmt.Sprintf("validatingadmissionpolicies.admissionregistration.k8s.io %q not found", planned[kubePolicyName]))
	}
	return manifestIsMissing(planned, message)
}

// collectionURI matches the URIs to which a POST creates a Kubernetes object. It does not match a subresource, such as
// a token, which has a longer path, or a dry run, which has a query.
var collectionURI = lazyregexp.New(`/(?:api|apis/[^/]+)/v\w+(?:/namespaces/([^/]+))?/([a-z]+)$`)

func kubernetesCreated(s *sink, call, uri, answer string) {
	m := collectionURI().FindStringSubmatch(uri)
	if m == nil {
		return
	}
	name, uid := objectMeta(answer)
	identifiers := Attributes{kubeName: name, kubeUID: uid}
	if m[1] != "" {
		identifiers[kubeNamespace] = m[1]
	}
	if uid == "" {
		identifiers = nil
	}
	s.accept(call, m[2], identifiers)
}

// protobufUID matches the start of a protobuf response, up to the object's UID. A real decoder cannot read the
// response, because the log has escaped the bytes that hold the lengths. Group 1 has the fields between the API version
// and the UID, and group 2 has the UID.
var protobufUID = lazyregexp.New(`(?s)^k8s\\x00\n.*?v\d(.*?)"\\x00\*\$([0-9a-f-]{36})`)

const (
	maxKubeName = 253
	// maxKubeHead is how many bytes of a protobuf response are searched. The UID always comes earlier.
	maxKubeHead = 2048
)

// objectMeta returns the name and the UID of the object in an API server's response, which is JSON or protobuf. It
// returns empty strings if it cannot find them.
func objectMeta(answer string) (name, uid string) {
	var object struct{ Metadata struct{ Name, UID string } }
	if json.Unmarshal([]byte(answer), &object) == nil {
		return object.Metadata.Name, object.Metadata.UID
	}
	m := protobufUID().FindStringSubmatch(escaped(answer[:min(len(answer), maxKubeHead)]))
	if m == nil {
		return "", ""
	}
	// In protobuf, the name follows a newline byte and the name's length. The length byte may itself look like a
	// newline or like a letter of the name, so try every length.
	const nextTag = `\x12`
	fields := m[1]
	for length := maxKubeName; length > 0; length-- {
		start := "\n" + escaped(string(binary.AppendUvarint(nil, uint64(length))))
		for i := range len(fields) {
			rest, hasLength := strings.CutPrefix(fields[i:], start)
			if hasLength && strings.Index(rest, nextTag) == length && !strings.ContainsAny(rest[:length], "\\\n") {
				return strings.Clone(rest[:length]), strings.Clone(m[2])
			}
		}
	}
	return "", ""
}

// escaped escapes control characters as the runtime does in its log. The log's text cannot be unescaped instead,
// because the runtime does not escape backslashes.
func escaped(raw string) string {
	var text strings.Builder
	for _, r := range raw {
		switch {
		case r == '\x7f':
			text.WriteString(`\u007f`)
		case r < ' ' && r != '\n':
			text.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		default:
			text.WriteRune(r)
		}
	}
	return text.String()
}
