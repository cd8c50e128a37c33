package provider

import "strings"

const (
	manifestType      = "kubernetes_manifest"
	manifestNamespace = "object.metadata.namespace"

	manifestID template = "apiVersion={manifest.apiVersion},kind={manifest.kind}[,namespace={manifest.metadata.namespace}],name={manifest.metadata.name}"
)

// ImportsWithoutID reports whether the objects of a type have no ID, and import by their arguments.
func ImportsWithoutID(kind string) bool { return kind == manifestType }

// HasManifestName reports whether an imported kubernetes_manifest has the planned name. It reads the name from the
// attribute "object", because an import does not fill the argument "manifest".
func HasManifestName(kind string, planned, imported Attributes) bool {
	name := planned["manifest.metadata.name"]
	return kind == manifestType && name != "" && imported["object.metadata.name"] == name
}

func manifestIsMissing(planned Attributes, message string) bool {
	isAboutKind := strings.HasPrefix(message, "Failed to get resource ") && strings.Contains(message, " kind:"+planned["manifest.kind"]+" ")
	return isAboutKind && strings.HasSuffix(message, ` "`+planned["manifest.metadata.name"]+`" not found`)
}
