package provider

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/lazyregexp"
)

const (
	kubeName      = "metadata.0.name"
	kubeNamespace = "metadata.0.namespace"
	kubeUID       = "metadata.0.uid"
)

var kubernetes = Provider{
	name:      "kubernetes",
	newReader: newTransport(kubernetesCreated),
	sure: func(kind, collection string) bool {
		noun := strings.TrimPrefix(squashed(unversioned(kind)), "kubernetes")
		return inCollection(noun, collection) && len(collection) >= len(noun) // a cluster_role is none of the roles
	},
	keys: []string{kubeUID},
	importID: func(_ string, a, _ Attributes) string {
		if a[kubeName] == "" || a[kubeUID] == "" { // the types that only edit an object have its name too
			return ""
		}
		return strings.TrimPrefix(a[kubeNamespace]+"/"+a[kubeName], "/")
	},
	tags:       "metadata.0.labels",
	places:     []string{kubeNamespace},
	containers: map[string][]string{"kubernetes_namespace": {kubeNamespace}},
}

// collectionURI matches where objects are created. A subresource, such as a token, has more steps, and a
// dry run says so in its query.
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

// protobufMeta matches the start of an answer up to the object's UID. No real decoder can read it, because the
// log has replaced the bytes of the lengths. The groups are the length of the name, the name, and the UID.
var protobufMeta = lazyregexp.New(`(?s)^k8s\x00\n.{1,200}?\x12.{1,3}\n.{1,3}\n(.\x01?)([\w.:-]+)\x12.{1,260}?\x1a.{1,64}?"\x00\*\$([0-9a-f-]{36})`)

var escape = lazyregexp.New(`\\(x[0-7][0-9a-f]|[abfrtv])`)

// objectMeta returns the name and the UID of the object in an answer, or nothing.
func objectMeta(answer string) (name, uid string) {
	var object struct{ Metadata struct{ Name, UID string } }
	if json.Unmarshal([]byte(answer), &object) == nil {
		return object.Metadata.Name, object.Metadata.UID
	}
	start := escape().ReplaceAllStringFunc(answer[:min(len(answer), 4096)], func(escaped string) string {
		text, _ := strconv.Unquote(`"` + escaped + `"`)
		return text
	})
	m := protobufMeta().FindStringSubmatch(start)
	if m == nil || len(m[2]) < 128 && int(m[1][0]) != len(m[2]) {
		return "", ""
	}
	return strings.Clone(m[2]), strings.Clone(m[3])
}
