package object

import "testing"

func TestManifestHasItsNameInItsObject(t *testing.T) {
	planned := Change{Type: "kubernetes_manifest", After: Attributes{"manifest.metadata.name": "a"}}
	if !planned.HasName(Attributes{"object.metadata.name": "a"}) || planned.HasName(Attributes{"object.metadata.name": "b"}) {
		t.Error("want only the object a")
	}
	if planned.After = nil; planned.HasName(nil) {
		t.Error("a name that is not known fits")
	}
}
